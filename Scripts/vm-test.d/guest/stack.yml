# nginx passes requests to a Python application, which keeps rows in PostgreSQL and counts them in Redis.
services:
  proxy:
    image: registry.lan.example:5000/nginx
    command: [nginx, -c, /nginx.conf]
    ports: ["8080:80"]
    configs: [{ source: nginx, target: /nginx.conf }]
    networks: [front]
    depends_on: [app]
  app:
    image: registry.lan.example:5000/python
    command: [python3, /app.py]
    init: true
    configs: [{ source: app, target: /app.py }]
    secrets: [password]
    networks: [front, back]
  cache:
    image: registry.lan.example:5000/redis
    # Redis saves only when it is stopped cleanly, so its counter shows whether a shutdown sent the stop signal.
    command: [redis-server, --protected-mode, "no", --save, "86400 1000000"]
    volumes: ["cache:/var/lib/data"]
    networks: [back]
    deploy:
      restart_policy: { condition: on-failure }
  database:
    image: registry.lan.example:5000/postgres
    command:
      - sh
      - -ec
      - |
        cd /var/lib/data
        if [ ! -e PG_VERSION ]; then
          initdb -D . -U app --auth scram-sha-256 --pwfile /run/secrets/password --no-sync
          echo 'host all all all scram-sha-256' >>pg_hba.conf
        fi
        exec postgres -D . -h 0.0.0.0 -k /tmp -c jit=off
    secrets: [password]
    volumes: ["database:/var/lib/data"]
    networks: [back]
    stop_grace_period: 60s
networks:
  front:
  back: { internal: true }
volumes:
  cache:
  database:
configs:
  nginx: { file: nginx.conf }
  app: { file: app.py }
secrets:
  password: { environment: DATABASE_PASSWORD }
