include:
  - backend/compose.yaml

services:
  web:
    image: nginx:alpine
    depends_on:
      db: {condition: service_healthy}
      queue: {condition: service_started}
    volumes:
      - ./conf:/etc/nginx/conf.d:ro
      - ./public:/srv/public:ro
