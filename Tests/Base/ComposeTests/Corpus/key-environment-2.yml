services:
  a:
    image: x
    environment: [RACK_ENV=development, SECRET, "URL=http://a:80/?b=c"]
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
