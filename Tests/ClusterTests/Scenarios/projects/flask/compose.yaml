services:
  app:
    build: .
    init: true
    command: python3 -m flask run --host 0.0.0.0
    ports:
      - "8007:5000"
    volumes:
      - .:/app
      - /app/vendor
      - ./instance:/app/instance
      - ./config.json:/app/config.json
