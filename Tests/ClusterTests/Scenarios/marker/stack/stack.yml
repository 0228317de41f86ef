services:
  web:
    build: {context: ., args: {TOKEN: "${PASSWORD}"}, secrets: [npmrc]}
    entrypoint: [sh, -c, "exec sleep 1000", "${PASSWORD}"]
    command: [--requirepass, "${PASSWORD}"]
    environment: {PASSWORD: "${PASSWORD}", DATABASE_URL: "postgres://me:${PASSWORD}@db/shop"}
    env_file: web.env
    healthcheck: {test: "echo ${PASSWORD}", interval: 1s}
    stop_signal: SIGKILL
    labels: {note: "${LABEL}"}
    logging: {driver: json-file, options: {tag: "${PASSWORD}"}}
    secrets: [db_password, named]
    configs: [settings]
    volumes: ["data:/data"]
    x-swarmd: {ready.cmd: "true ${PASSWORD}", drain.pre-stop: "true ${PASSWORD}"}
    deploy:
      labels: {traefik.http.middlewares.login.basicauth.users: "me:${LABEL}"}
      update_config: {monitor: 1ms}
  idle:
    image: busybox:latest
    volumes: ["share:/share"]
    x-swarmd: {ready.http: "80/ready?key=${PASSWORD}", primary.cmd: "check -p${PASSWORD}"}
    deploy: {replicas: 0}
  nightly:
    image: busybox:latest
    command: ["report --key ${PASSWORD}"]
    x-swarmd: {cron.schedule: "@yearly"}
    deploy: {mode: replicated-job, restart_policy: {condition: none}}
  debug:
    image: busybox:latest
    profiles: [debug]
    env_file: debug.env
    secrets: [unused_password]
secrets:
  db_password: {file: ./db_password, labels: {note: "${LABEL}"}}
  npmrc: {file: ./npmrc}
  named: {file: ./named.txt}
  unused_password: {file: ./unused_password}
configs:
  settings: {content: "password=${PASSWORD}"}
networks:
  default: {driver_opts: {token: "${PASSWORD}"}, labels: {note: "${LABEL}"}}
volumes:
  data: {}
  share: {driver_opts: {type: cifs, device: "//me:${PASSWORD}@127.0.0.1/a", o: "user=me,password=${PASSWORD}"}}
