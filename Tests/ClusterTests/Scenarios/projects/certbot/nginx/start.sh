#!/bin/sh -e
# nginx cannot listen for HTTPS until certbot has the first certificate.
mkdir -p /run/https
(
  until [ -e /etc/letsencrypt/live/certbot.example.com/fullchain.pem ] && [ -s /run/nginx.pid ]; do sleep 1; done
  ln -s /etc/nginx/conf.d/https.inc /run/https
  nginx -s reload
) &
exec nginx -g 'daemon off;'
