services:
  a:
    image: x
    command: a
    logging: {driver: json-file, options: {a: 1}}
    ports: ["80:80", "90", "91"]
    volumes: ["vol:/b", "/a"]
    secrets: [z, a]
    networks: {n1: {driver_opts: {a: b}, aliases: [q]}, n2: }
networks: {n1: , n2: }
volumes: {vol: }
secrets: {z: {file: x}, a: {file: x}}
