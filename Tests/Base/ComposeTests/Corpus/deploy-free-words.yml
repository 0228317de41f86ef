services: {a: {image: x, deploy: {resources: {limits: {cpus: "x"}}, mode: foo, endpoint_mode: bar, restart_policy: {condition: baz}}, restart: "foo"}}
