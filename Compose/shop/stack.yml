# A web application as most are: a proxy in front, the application, its worker, a database and a cache.
#
#   export SHOP_IMAGE=... DB_PASSWORD=...        (or put them into .env beside this file)
#   swarmctl stack plan   -c Compose/shop/stack.yml shop
#   swarmctl stack deploy -c Compose/shop/stack.yml --wait shop
#
# SHOP_IMAGE is your application, with wget and the commands `serve`, `work` and `migrate`.
# The database comes first; its tables are made by a job; then the application and the worker; the proxy last.
name: shop

x-application: &application
  image: ${SHOP_IMAGE:-ghcr.io/example/shop:1}
  environment: &environment
    DATABASE_HOST: db
    DATABASE_NAME: shop
    DATABASE_PASSWORD_FILE: /run/secrets/db-password
    CACHE_URL: redis://cache:6379/0
  secrets: [db-password]
  networks: [back]

services:
  proxy:
    image: nginx:1.30-alpine
    ports: ["${SHOP_PORT:-8080}:80"]
    networks: [front]
    configs:
      - source: proxy
        target: /etc/nginx/conf.d/default.conf
    # Without a check a task is sent requests as soon as its process is there, before it listens.
    healthcheck:
      test: ["CMD", "wget", "-q", "-O", "/dev/null", "http://127.0.0.1/up"]
      interval: 2s
      retries: 10
    depends_on: [web]
    deploy:
      replicas: 2
      update_config: {order: start-first, monitor: 2s}

  web:
    <<: *application
    command: ["serve", "--port", "8000"]
    networks: [front, back]
    healthcheck:
      test: ["CMD", "wget", "-q", "-O", "/dev/null", "http://127.0.0.1:8000/healthz"]
      interval: 2s
      retries: 10
    depends_on:
      tables: {condition: service_completed_successfully}
      cache: {condition: service_started}
    deploy:
      replicas: 2
      update_config: {order: start-first, failure_action: rollback, monitor: 2s}

  worker:
    <<: *application
    command: ["work"]
    depends_on:
      tables: {condition: service_completed_successfully}
      cache: {condition: service_started}

  tables:
    <<: *application
    command: ["migrate"]
    depends_on:
      db: {condition: service_healthy}
    deploy:
      mode: replicated-job
      restart_policy: {condition: on-failure, max_attempts: 5}

  db:
    image: postgres:17-alpine
    environment:
      POSTGRES_DB: shop
      POSTGRES_PASSWORD_FILE: /run/secrets/db-password
    secrets: [db-password]
    networks: [back]
    volumes: ["db:/var/lib/postgresql/data"]
    healthcheck:
      # Over TCP, because the server that creates the database at the first start has only a Unix socket.
      test: ["CMD", "pg_isready", "-h", "127.0.0.1", "-U", "postgres"]
      interval: 2s
      retries: 15
    deploy:
      # The volume moves with the task. For a backup every night, run `swarmctl volume target add` and set these:
      # labels:
      #   com.swarmd.backup.target: offsite
      #   com.swarmd.backup.schedule: "@daily"
      #   com.swarmd.backup.keep: 7d,4w
      update_config: {order: stop-first}

  cache:
    image: redis:8-alpine
    command: ["redis-server", "--maxmemory", "64mb", "--maxmemory-policy", "allkeys-lru"]
    networks: [back]

networks:
  front:
  back:
    internal: true

volumes:
  db:

configs:
  proxy:
    file: ./proxy.conf

secrets:
  db-password:
    environment: DB_PASSWORD
