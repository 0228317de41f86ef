services:
  a: {image: x, deploy: {mode: global}}
  b: {image: x, deploy: {mode: replicated-job, replicas: 5}}
  c: {image: x, deploy: {mode: global-job, labels: [a, b=c]}}
  d: {image: x, deploy: {endpoint_mode: dnsrr}}
