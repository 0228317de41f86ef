networks: {a: {enable_ipv6: true}}
