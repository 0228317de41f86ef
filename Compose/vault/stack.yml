# A service that fetches its password from Vault, with no stored credential. Run configure.sh first.
#
#   vault kv put stacks/shop/db password=...
#   VAULT_ADDR=https://vault.example.com:8200 swarmctl stack deploy --wait -c stack.yml shop
#
# For your own service, add the program vault to its image, and `exec` the application in the last line.
services:
  app:
    image: hashicorp/vault:2.2
    entrypoint: [sh, -ec]
    command:
      - |
        token=$$(vault write -field=token auth/swarm/login role=stack jwt=@/run/identity/token)
        DB_PASSWORD=$$(VAULT_TOKEN=$$token vault kv get -field=password "stacks/$$STACK/db")
        export DB_PASSWORD
        echo "The password of $$STACK has $${#DB_PASSWORD} characters."
        exec sleep 365d
    environment:
      VAULT_ADDR: ${VAULT_ADDR:?set it to the address at which tasks reach Vault}
      STACK: '{{index .Service.Labels "com.docker.stack.namespace"}}'
    user: "65534"
    cap_drop: [ALL]
    read_only: true
    stop_grace_period: 1s
    deploy:
      labels:
        com.swarmd.container.identity: "true"
        com.swarmd.identity.audience: vault
