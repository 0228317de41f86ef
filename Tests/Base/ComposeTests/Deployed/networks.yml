services:
  a: {image: x, networks: [z, b, default]}
  b: {image: x, networks: {ext: {aliases: [q]}, named: {driver_opts: {a: b}}}}
  c: {image: x}
  d: {image: x, networks: {host: }}
  e: {image: x, networks: {z: {aliases: [e, f]}}}
networks:
  z: {driver: macvlan, internal: true}
  b: {driver_opts: {encrypted: ""}, labels: [a=b], ipam: {config: [{subnet: 10.1.0.0/16}, {subnet: 10.2.0.0/16}]}}
  ext: {external: true, name: foo}
  named: {name: bar, attachable: true}
  host: {external: true, name: host}
  unused: {driver: overlay}
