# A stack file as written for Docker Swarm: nothing in it says where the data is, or how it is kept.
version: "3.8"
services:
  db:
    image: postgres:debian
    environment:
      POSTGRES_HOST_AUTH_METHOD: trust
    ports: ["5432:5432"]
    volumes: ["data:/var/lib/postgresql/data"]
volumes:
  data:
