services: {a: {image: x, labels: [a=b=c, "=x", d=]}, b: {image: x, labels: {a: 1, b: , c: 1.50}}}
