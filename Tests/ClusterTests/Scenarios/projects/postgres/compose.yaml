services:
  db:
    image: postgres:15
    restart: always
    shm_size: 128mb
    command: postgres -c config_file=/etc/postgresql/postgresql.conf
    environment:
      POSTGRES_PASSWORD: ${DB_PASSWORD:?copy env.example to .env}
    ports:
      - "8004:5432"
    volumes:
      - ./postgresql.conf:/etc/postgresql/postgresql.conf
      - ./initdb:/docker-entrypoint-initdb.d
      - ./data:/var/lib/postgresql/data
    healthcheck:
      test: [CMD-SHELL, pg_isready -h 127.0.0.1 -U postgres]
      interval: 10s
      start_period: 2m
