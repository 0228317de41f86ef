services:
  cache:
    image: redis:7
    restart: always
    command: redis-server /usr/local/etc/redis/redis.conf
    ports:
      - "8005:6379"
    volumes:
      - ./redis.conf:/usr/local/etc/redis/redis.conf
      - ./redis-data:/data
