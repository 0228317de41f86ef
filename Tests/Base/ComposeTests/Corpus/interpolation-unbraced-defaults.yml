services: {a: {image: x, environment: {A: $UNSET-d, B: "$UNSET:-dd end", C: "${V?x-y}"}}}
