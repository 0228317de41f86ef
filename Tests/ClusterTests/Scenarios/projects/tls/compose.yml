services:
  dav:
    image: nginx:alpine
    user: "101:101"
    read_only: true
    tmpfs: [/tmp]
    ports:
      - "8008:8443"
    volumes:
      - type: bind
        source: ./nginx.conf
        target: /etc/nginx/nginx.conf
        read_only: true
      - ./certs:/etc/nginx/certs:ro
      - ./.htpasswd:/etc/nginx/.htpasswd
      - ./share:/srv/share
