version: "3.07"
