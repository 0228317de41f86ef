# What `Scripts/trials failover` adds to Compose/postgres-ha. Node 5 has the clients, and never fails.
x-client: &client
  image: postgres-ha
  user: root
  stop_signal: SIGKILL
  environment: {ROW_PAUSE_SECONDS: "0.05"}
  secrets: [postgres_password]
  volumes: ["${TRIALS}/rows.py:/rows.py:ro", "${RECORDS}:/records"]
  deploy:
    placement: {constraints: [node.hostname==node5]}

services:
  db:
    deploy:
      placement: {constraints: [node.hostname!=node5]}
      labels:
        com.swarmd.allow.from: "*:5432,db,proxy,probe"
        com.swarmd.backup.schedule: "0 0 29 2 *"
        com.swarmd.backup.verify: "0 0 29 2 *"
  etcd:
    deploy:
      placement: {constraints: [node.hostname!=node5]}
      labels: {com.swarmd.allow.from: "db:2379,etcd,probe"}
  by-swarmd: {<<: *client, command: python3 /rows.py write postgres db /records/swarmd}
  by-haproxy: {<<: *client, command: python3 /rows.py write postgres proxy /records/HAProxy}
  direct: {<<: *client, command: "python3 /rows.py write postgres db-1,db-2,db-3 /records/direct"}
  proxy: {<<: *client, image: haproxy, command: /usr/sbin/haproxy -f /haproxy, configs: [haproxy]}
  # The trial asks from these tasks' networks.
  probe: {image: "busybox:latest", command: sleep 1000d, stop_signal: SIGKILL, deploy: {mode: global}}

configs:
  # The timeouts and checks have the values of Patroni's sample. The resolver follows the tasks' addresses.
  haproxy:
    content: |
      global
        maxconn 100
      resolvers swarm
        parse-resolv-conf
      listen primary
        bind :5432
        retries 2
        timeout connect 4s
        timeout check 5s
        timeout client 30m
        timeout server 30m
        option httpchk /primary
        default-server check port 8008 inter 3s fall 3 rise 2 on-marked-down shutdown-sessions
        default-server resolvers swarm resolve-prefer ipv4 init-addr none
        server db-1 db-1:5432
        server db-2 db-2:5432
        server db-3 db-3:5432
