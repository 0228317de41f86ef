services: {}
services: {}
