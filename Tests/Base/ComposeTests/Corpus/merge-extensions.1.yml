services: {a: {image: x, x-m: {a: [1, {b: c}], d: {e: [1], f: 0}, g: 1, h: 2, i: "t", j: true}, x-l: [1]}}
