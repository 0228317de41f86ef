# yaml-language-server: $schema=./stack.schema.json
# PostgreSQL with nightly, verified backups. Install restic on the nodes, and keep a copy of the target's password.
#
#   swarmctl volume target add --password-file FILE offsite s3:https://HOST/BUCKET
#   head -c 24 /dev/urandom | base64 -w 0 | swarmctl secret create postgres_password -
#   swarmctl stack deploy --wait -c stack.yml postgres
#
# Clients join the network postgres_default, mount the same secret, and connect to postgres_db:5432 as postgres.
# The data moves with the task when its node is drained. If the node is lost: swarmctl volume restore postgres_data
name: postgres

services:
  db:
    # Another major version cannot open this data: move it with pg_dumpall. From 18 on, mount /var/lib/postgresql.
    image: postgres:17
    environment:
      # Only a new database reads it. Later, run ALTER ROLE before `swarmctl secret rotate`.
      POSTGRES_PASSWORD_FILE: /run/secrets/postgres_password
    secrets: [postgres_password]
    volumes: ["data:/var/lib/postgresql/data"]
    stop_grace_period: 1m
    deploy:
      labels:
        com.swarmd.ready.tcp: 5432
        com.swarmd.backup.target: "${BACKUP_TARGET:-offsite}"
        # In UTC. The server is frozen during the last part of the copy.
        com.swarmd.backup.schedule: "0 3 * * *"
        com.swarmd.backup.keep: 7d,4w
        # A second server starts on the restored backup, without a network, and checks every table and index.
        # A large database needs a longer com.swarmd.backup.verify-timeout than the 5 minutes.
        com.swarmd.backup.verify: "0 5 * * *"
        com.swarmd.backup.verify-command: pg_amcheck -U "$${POSTGRES_USER:-postgres}" --all --install-missing --heapallindexed

volumes:
  data:

secrets:
  # With a token that is limited to one stack, the name must begin with that stack's name and _.
  postgres_password: {external: true, name: "${PASSWORD_SECRET:-postgres_password}"}
