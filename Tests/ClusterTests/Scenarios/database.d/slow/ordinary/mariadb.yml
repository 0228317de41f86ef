version: "3.8"
services:
  db:
    image: mariadb:debian
    environment:
      MARIADB_ROOT_PASSWORD: throw-away
      MARIADB_DATABASE: app
    networks:
      default: {aliases: [database]}
