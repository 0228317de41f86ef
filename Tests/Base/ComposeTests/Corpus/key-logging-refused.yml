services:
  a:
    image: x
    logging: json-file
