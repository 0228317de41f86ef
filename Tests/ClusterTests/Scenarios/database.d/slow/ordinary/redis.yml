version: "3.8"
services:
  db:
    image: redis:debian
    command: redis-server --appendonly yes --appendfsync always --requirepass throw-away
    volumes:
      - data:/data
    networks:
      default: {aliases: [database]}
volumes:
  data:
