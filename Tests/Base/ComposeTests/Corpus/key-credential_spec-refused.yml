services:
  a:
    image: x
    credential_spec: x
