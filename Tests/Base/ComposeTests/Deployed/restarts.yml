services:
  a: {image: x, restart: "no"}
  b: {image: x, restart: always}
  c: {image: x, restart: unless-stopped}
  d: {image: x, restart: on-failure}
  e: {image: x, restart: "on-failure:4"}
  f: {image: x, restart: always, deploy: {restart_policy: {condition: none}}}
  g: {image: x, deploy: {restart_policy: {}}}
  h: {image: x, restart: "on-failure:0"}
  i: {image: x, restart: ""}
