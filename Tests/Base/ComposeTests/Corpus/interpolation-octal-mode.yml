services: {a: {image: x, secrets: [{source: a, mode: "${UNSET:-0440}"}]}}
secrets: {a: {file: x}}
