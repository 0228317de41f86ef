# Alertmanager's configuration for quarantine.yml, egress.yml and rollback.yml. An alert whose label `response` is one
# of those three words also goes to that job. Deploy each job whose word your alerts use.
# The managers need a TLS address. Give Alertmanager their CA and a token as secrets:
#
#   swarmctl secret create swarm_ca ca.pem
#   swarmctl token create -q --role alerter --stack responses alertmanager | swarmctl secret create swarm_token -
route:
  receiver: team
  routes:
    - matchers: ['response=~"quarantine|egress|rollback"']
      # One group for each alert, so that none waits for another's group_interval.
      group_by: ["..."]
      group_wait: 0s
      group_interval: 30s
      repeat_interval: 1h
      continue: true
      routes:
        - {matchers: ['response="quarantine"'], receiver: quarantine}
        - {matchers: ['response="egress"'], receiver: egress}
        - {matchers: ['response="rollback"'], receiver: rollback}
    - receiver: team

receivers:
  # Add your mail or chat here.
  - name: team
  - name: quarantine
    # Name several managers, in case one is down. The job still runs once.
    webhook_configs:
      - url: https://manager1:2376/swarmd/services/responses_quarantine/alert
        http_config: &swarm
          authorization: {credentials_file: /run/secrets/swarm_token}
          tls_config: {ca_file: /run/secrets/swarm_ca}
      - url: https://manager2:2376/swarmd/services/responses_quarantine/alert
        http_config: *swarm
  - name: egress
    webhook_configs:
      - {url: "https://manager1:2376/swarmd/services/responses_egress/alert", http_config: *swarm}
      - {url: "https://manager2:2376/swarmd/services/responses_egress/alert", http_config: *swarm}
  - name: rollback
    webhook_configs:
      - {url: "https://manager1:2376/swarmd/services/responses_rollback/alert", http_config: *swarm}
      - {url: "https://manager2:2376/swarmd/services/responses_rollback/alert", http_config: *swarm}
