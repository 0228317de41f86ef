services: {a: {x-m: {a: [2], d: {e: [3], f: 1}, g: 0, h: null, i: "", j: false, k: null}, x-l: [2]}}
