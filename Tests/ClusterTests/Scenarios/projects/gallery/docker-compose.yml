services:
  app:
    image: python:3-slim
    user: "1000:1000"
    init: true
    working_dir: /srv
    command: python3 -m flask --app src/gallery run --host 0.0.0.0
    volumes:
      - ./src:/srv/src
      - ./settings.ini:/srv/settings.ini:ro
      - ./uploads:/srv/uploads

  web:
    image: nginx:alpine
    depends_on: [app]
    ports:
      - "8009:80"
    volumes:
      - ./nginx/default.conf:/etc/nginx/conf.d/default.conf:ro
      - ./uploads:/var/www/uploads:ro
