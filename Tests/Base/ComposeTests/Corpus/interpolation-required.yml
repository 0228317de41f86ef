services: {a: {image: "${UNSET:?need it}", command: [a]}}
