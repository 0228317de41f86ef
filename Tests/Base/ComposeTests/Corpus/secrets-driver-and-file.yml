secrets: {d: {driver: x, file: y}}
