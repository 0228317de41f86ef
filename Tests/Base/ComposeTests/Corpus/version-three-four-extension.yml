version: "3.4"
x-a: 1
services: {a: {image: x}}
