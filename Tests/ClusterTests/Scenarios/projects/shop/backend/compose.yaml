services:
  db:
    image: postgres:15
    env_file: db.env
    ports:
      - "8011:5432"
    volumes:
      - ./schema.sql:/docker-entrypoint-initdb.d/schema.sql:ro
      - ./data/postgres:/var/lib/postgresql/data
    healthcheck:
      test: [CMD, pg_isready, -h, 127.0.0.1, -U, postgres]
      interval: 10s
      start_period: 2m

  queue:
    image: redis:7
    command: [redis-server, /etc/redis/redis.conf]
    ports:
      - "8012:6379"
    volumes:
      - ./conf:/etc/redis:ro
      - ../data/redis:/data
