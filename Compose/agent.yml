# An agent on every node, and on every node that joins later; here one that ships new entries of the machine's journal.
#
#   swarmctl stack deploy -c Compose/agent.yml --wait agent && swarmctl stack logs agent
#   LOG_TARGET=forward LOG_HOST=logs.example.com swarmctl stack deploy -c Compose/agent.yml --wait agent
#
# LOG_TARGET is an output of Fluent Bit, such as forward, http or loki. LOG_PORT replaces that output's usual port.
# The journal must be in /var/log/journal, as it is on Debian and Ubuntu.
name: agent

services:
  shipper:
    image: fluent/fluent-bit:5.2.1
    command: [-c, /etc/agent.yaml]
    hostname: "{{.Node.Hostname}}"
    environment:
      NODE: "{{.Node.Hostname}}"
    configs: [{source: agent, target: /etc/agent.yaml}]
    volumes: ["/var/log:/var/log:ro", "state:/state"]
    # With a node's default of journald, it would ship its own output without end.
    logging: {driver: local}
    deploy:
      mode: global
      resources:
        limits: {cpus: "0.2", memory: 64M}
      update_config: {parallelism: 1, delay: 1s, monitor: 2s}

volumes:
  # Each node's position in its journal.
  state:

configs:
  agent:
    content: |
      pipeline:
        inputs:
          - name: systemd
            tag: journal
            path: /var/log/journal
            db: /state/journal.db
            read_from_tail: on
            # While the target is down, it stops reading at this size, and the journal keeps the rest.
            mem_buf_limit: 8MB
        filters:
          - name: modify
            match: journal
            add: node $${NODE}
        outputs:
          - name: ${LOG_TARGET:-stdout}
            match: journal
            host: "${LOG_HOST:-127.0.0.1}"
            port: ${LOG_PORT:-0}
            retry_limit: no_limits
