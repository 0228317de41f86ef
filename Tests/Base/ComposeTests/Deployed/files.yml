services:
  a:
    image: x
    secrets: [s, {source: ext, target: /abs/x, mode: 0400, uid: "5"}, {source: named}, drv]
    configs: [{source: c, target: /etc/c, gid: "7"}, ext, {source: tpl, mode: 0}]
  b: {image: x, secrets: [{source: s, target: other}]}
secrets:
  s: {file: s1.txt, labels: {a: b}}
  ext: {external: true}
  named: {file: ./s1.txt, name: other-name, template_driver: golang}
  drv: {driver: dd, driver_opts: {z: 1}}
  unused: {file: s1.txt}
configs:
  c: {file: c1.txt}
  ext: {external: true, name: ext-config}
  tpl: {file: c1.txt, template_driver: golang, labels: [q]}
