volumes: {b: {external: true, driver_opts: {a: b}}}
