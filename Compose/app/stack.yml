# yaml-language-server: $schema=./stack.schema.json
# A web application with PostgreSQL, HTTPS and verified backups. The application is Miniflux, a feed reader: sign in as
# admin, with the secret STACK_admin_password. For your own, replace the image, the environment and the port 8080.
name: app

services:
  web:
    image: miniflux/miniflux:2.3.5
    environment:
      BASE_URL: https://${DOMAIN:?set it to a host name that leads to the swarm}
      DATABASE_URL: postgresql://postgres@db/postgres?sslmode=disable
      RUN_MIGRATIONS: "1"
      CREATE_ADMIN: "1"
      ADMIN_USERNAME: admin
      ADMIN_PASSWORD_FILE: /run/secrets/admin_password
    secrets: [db_password, admin_password]
    networks: [default, edge]
    depends_on: [db]
    deploy:
      replicas: 1
      # The old version serves until the new one is ready, and stays if the new one fails.
      update_config: {order: start-first, failure_action: rollback}
      labels:
        traefik.enable: "true"
        # In a second stack, give the router and the service another name than app.
        traefik.http.routers.app.rule: Host(`${DOMAIN}`)
        traefik.http.services.app.loadbalancer.server.port: 8080
        # A task gets requests only while this page answers.
        com.swarmd.ready.http: 8080/healthcheck
        com.swarmd.container.secret-env: PGPASSWORD=db_password

  db:
    # Another major version cannot open this data: move it with pg_dumpall.
    image: postgres:17
    environment:
      # Only a new database reads it. Later, run ALTER ROLE before you rotate the secret.
      POSTGRES_PASSWORD_FILE: /run/secrets/db_password
    secrets: [db_password]
    volumes: ["data:/var/lib/postgresql/data"]
    stop_grace_period: 1m
    deploy:
      labels:
        com.swarmd.ready.tcp: 5432
        com.swarmd.backup.target: "${BACKUP_TARGET:-offsite}"
        # Every night, in UTC. The last 7 daily and 4 weekly backups are kept.
        com.swarmd.backup.schedule: "0 3 * * *"
        com.swarmd.backup.keep: 7d,4w
        # A second server starts on the restored backup, without a network, and checks every table and index.
        com.swarmd.backup.verify: "0 5 * * *"
        com.swarmd.backup.verify-command: pg_amcheck -U postgres --all --install-missing --heapallindexed

networks:
  # Enabling the HTTPS edge creates it.
  edge: {external: true}

volumes:
  data:

secrets:
  db_password: {external: true, name: "${COMPOSE_PROJECT_NAME}_db_password"}
  admin_password: {external: true, name: "${COMPOSE_PROJECT_NAME}_admin_password"}
