services:
  nginx:
    image: nginx:alpine
    restart: unless-stopped
    command: /start.sh
    ports:
      - "80:80"
      - "8003:443"
    volumes:
      - ./nginx/start.sh:/start.sh:ro
      - ./nginx/conf.d:/etc/nginx/conf.d
      - ./data/certbot/conf:/etc/letsencrypt:ro
      - ./data/certbot/www:/var/www/certbot:ro

  certbot:
    image: certbot/certbot
    restart: unless-stopped
    depends_on: [nginx]
    entrypoint:
      - /bin/sh
      - -c
      - |
        trap exit TERM
        while :; do
          pause=12h
          certbot certonly --non-interactive --keep-until-expiring --agree-tos --email admin@example.com \
            --server ${ACME_DIRECTORY:?} --webroot -w /var/www/certbot -d certbot.example.com || pause=5
          sleep $$pause & wait $$!
        done
    volumes:
      - ./data/certbot/conf:/etc/letsencrypt
      - ./data/certbot/www:/var/www/certbot
