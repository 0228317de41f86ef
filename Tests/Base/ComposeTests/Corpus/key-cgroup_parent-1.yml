services:
  a:
    image: x
    cgroup_parent: m-executor-abcd
  b:
    image: "y"
networks: {n: }
volumes: {vol: }
secrets: {s: {external: true}}
configs: {c: {external: true}}
