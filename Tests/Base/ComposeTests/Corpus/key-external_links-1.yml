services:
  a:
    image: x
    external_links: [redis_1, "project_db_1:mysql"]
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
