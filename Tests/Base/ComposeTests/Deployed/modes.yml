services:
  a: {image: x, deploy: {mode: global, labels: {a: b}}}
  b: {image: x, deploy: {mode: replicated-job, replicas: 5}}
  c: {image: x, deploy: {mode: global-job}}
  d: {image: x, deploy: {endpoint_mode: DNSRR, replicas: 0}}
  e: {image: x, deploy: {mode: replicated-job}}
  f: {image: x, deploy: {mode: replicated}}
  g: {image: "x:1@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"}
  h: {image: "registry.example.com:5000/a/b"}
  i: {image: "docker.io/library/busybox"}
  j: {image: "x@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"}
