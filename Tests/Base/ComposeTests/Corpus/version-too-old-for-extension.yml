version: "3.3"
x-a: 1
