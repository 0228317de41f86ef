services:
  db:
    image: busybox:latest
    command: sleep 10000
    stop_signal: SIGKILL
    networks: [shared]
    ports:
      - {name: sql, target: 5432}
    deploy:
      placement:
        constraints: ["node.hostname==${NODE}"]
networks:
  shared: {external: true}
