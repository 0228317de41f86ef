version: "3"
x-a: 1
