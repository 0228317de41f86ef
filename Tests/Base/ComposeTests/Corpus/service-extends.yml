services: {a: {image: x}, b: {extends: a}}
