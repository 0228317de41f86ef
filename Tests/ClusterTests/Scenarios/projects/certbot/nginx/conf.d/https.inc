server {
  listen 443 ssl;
  ssl_certificate /etc/letsencrypt/live/certbot.example.com/fullchain.pem;
  ssl_certificate_key /etc/letsencrypt/live/certbot.example.com/privkey.pem;
  return 200 "edition-1\n";
}
