# PostgreSQL, and a client that finds it by name and writes a row every few seconds. Neither has a reservation.
services:
  database:
    image: registry.lan.example:5000/postgres
    command:
      - sh
      - -ec
      - |
        cd /var/lib/data
        initdb -D . -U app --auth trust --no-sync
        echo 'host all all all trust' >>pg_hba.conf
        exec postgres -D . -h 0.0.0.0 -k /tmp -c jit=off
    volumes: ["database:/var/lib/data"]
  writer:
    image: registry.lan.example:5000/postgres
    environment: { PGHOST: database, PGDATABASE: postgres }
    command:
      - sh
      - -c
      - |
        until psql -c 'CREATE TABLE IF NOT EXISTS notes (text text)'; do sleep 5; done
        while sleep 3; do psql -c "INSERT INTO notes SELECT md5(n::text) FROM generate_series(1, 200) n" >>/writes/log 2>&1; done
    volumes: ["/run/writes:/writes"]
volumes:
  database:
