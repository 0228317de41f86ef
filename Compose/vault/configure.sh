#!/bin/sh
# Lets each stack of this swarm read the secrets under stacks/STACK/ in Vault, and no others.
#
#   VAULT_ADDR=https://vault.example.com:8200 VAULT_TOKEN=... ./configure.sh
#
# It needs vault and jq, and a swarmctl that reaches a manager. Run it again after each `swarmctl identity rotate`.
set -eu
keys=$(swarmctl identity keys --pem)
accessor() { vault auth list -format=json | jq -er '."swarm/".accessor'; }

accessor >/dev/null || vault auth enable -path=swarm jwt
vault secrets list -format=json | jq -e '."stacks/"' >/dev/null || vault secrets enable -path=stacks kv-v2

# Vault takes one key in each element.
jq -n --arg keys "$keys" '{
  jwt_validation_pubkeys: [$keys | scan("-----BEGIN PUBLIC KEY-----[^-]+-----END PUBLIC KEY-----")],
  jwt_supported_algs: ["ES256"]
}' | vault write auth/swarm/config -

vault policy write swarm-stack - <<END
path "stacks/data/{{identity.entity.aliases.$(accessor).metadata.stack}}/*" {
  capabilities = ["read"]
}
END

# A service outside any stack lacks the claim, and cannot sign in.
vault write auth/swarm/role/stack - <<END
{
  "role_type": "jwt",
  "bound_audiences": ["vault"],
  "bound_claims_type": "glob",
  "bound_claims": {"stack": "*"},
  "user_claim": "sub",
  "claim_mappings": {"stack": "stack", "service": "service"},
  "token_policies": ["swarm-stack"],
  "token_ttl": "15m",
  "token_max_ttl": "1h"
}
END
