services:
  a:
    image: x
    volumes:
      - /anon
      - /host:/a:ro
      - named:/b
      - ext:/c
      - driven:/d:nocopy
      - labelled:/e:ro
      - renamed:/f
      - ./rel:/g:rslave
      - {type: bind, source: /a, target: /h, consistency: cached, bind: {propagation: private}}
      - {type: volume, source: named, target: /i, read_only: true, volume: {nocopy: true, subpath: s}}
      - {type: volume, target: /j, volume: {}}
      - {type: tmpfs, target: /k}
      - {type: tmpfs, target: /l, read_only: true, tmpfs: {size: 5}}
      - {type: volume, source: "", target: /m}
      - {type: volume, source: exn, target: /n}
      - {type: bind, source: /a, target: /o}
      - {type: cluster, source: "group:g", target: /p}
      - {type: npipe, source: q, target: /r}
volumes:
  named:
  ext: {external: true}
  exn: {external: true, name: other}
  driven: {driver: d, driver_opts: {a: 1}}
  labelled: {labels: {a: b}}
  renamed: {name: nn}
