version: "3.14"
