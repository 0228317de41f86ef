services:
  web:
    ports:
      - "8010:80"
    volumes:
      - ./themes/winter:/srv/public:ro
    deploy:
      replicas: 3
