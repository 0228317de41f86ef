version: "3.8"
services:
  db:
    image: postgres:debian
    environment:
      POSTGRES_PASSWORD: throw-away
    volumes:
      - data:/var/lib/postgresql/data
    networks:
      default: {aliases: [database]}
    healthcheck:
      test: pg_isready -U postgres
      interval: 5s
      start_period: 1m
    deploy:
      update_config: {order: start-first}
volumes:
  data:
