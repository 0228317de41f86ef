version: "3.3"
services: {a: {image: x, init: true}}
