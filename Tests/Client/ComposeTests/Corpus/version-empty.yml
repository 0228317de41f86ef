version: ""
