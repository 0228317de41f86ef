secrets:
  a:
    file: d
    labels: [a, "b=c"]
    name: my-secrets
