version: "3.8"

services:
  traefik:
    image: traefik:v3
    container_name: traefik
    restart: always
    command:
      - --global.checknewversion=false
      - --entrypoints.websecure.address=:443
      - --providers.file.directory=/etc/traefik/dynamic
      - --certificatesresolvers.acme.acme.tlschallenge=true
      - --certificatesresolvers.acme.acme.email=admin@example.com
      - --certificatesresolvers.acme.acme.caserver=${ACME_DIRECTORY:?}
      - --certificatesresolvers.acme.acme.storage=/acme.json
    ports:
      - 443:443
    volumes:
      - ./dynamic:/etc/traefik/dynamic
      - ./acme.json:/acme.json
    networks: [web]

  app:
    image: nginx:alpine
    restart: always
    networks: [web]

networks:
  web:
