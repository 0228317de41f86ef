# The edge's certificates, identity providers, sessions and rotated secrets, as release 0.3 has them.
# Source it after extensions.sh.
# shellcheck disable=SC2154
issuer=http://127.0.0.1:5556 issuer_dir=$CLUSTER_DIR/issuer

base64url() { basenc --base64url --wrap 0 | tr -d =; }
# The documents that a CI system publishes for its identity tokens. The server ends with node 1.
start_issuer() {
  mkdir -p "$issuer_dir/.well-known"
  [ -e "$issuer_dir.key" ] || openssl genrsa -out "$issuer_dir.key" 2048
  jq -n --arg url $issuer '{issuer: $url, jwks_uri: "\($url)/keys", token_endpoint: "\($url)/token",
    authorization_endpoint: "\($url)/auth"}' >"$issuer_dir/.well-known/openid-configuration"
  openssl rsa -in "$issuer_dir.key" -noout -modulus | cut -d= -f2 | basenc --base16 --decode | base64url |
    jq -R '{keys: [{kty: "RSA", kid: "key", e: "AQAB", n: .}]}' >"$issuer_dir/keys"
  cluster run 1 busybox httpd -p "${issuer#http://}" -h "$issuer_dir"
}
# Prints a new session's token. The identity token is valid at every time to which the tests set the clock.
sign_in() {
  local claims="{\"iss\": \"$issuer\", \"aud\": \"swarm\", \"sub\": \"pipeline\", \"exp\": 4000000000}" signed
  signed=$(base64url <<<'{"alg": "RS256", "kid": "key"}').$(base64url <<<"$claims")
  echo "$signed.$(printf %s "$signed" | openssl dgst -sha256 -sign "$issuer_dir.key" | base64url)" |
    ctl auth login --provider jobs --print --identity-token-file -
}
create_providers() {
  local common="Issuer: '$issuer', Rules: [{Claims: {sub: pipeline}, Role: deployer, Stacks: [bank]}]"
  start_issuer
  ctl auth provider set jobs - <<<"{$common, Audience: swarm, Expires: 24h}"
  ctl auth provider set --client-secret-file "$credentials/passphrase" staff - \
    <<<"{$common, ClientID: swarm, Flows: [browser], Scopes: [groups]}"
  sign_in >"$credentials/session.token"
}

# One certificate is uploaded, and lego orders one from an ACME test server. No task of the edge needs to run for that.
create_certificates() {
  local pem=$CLUSTER_DIR/uploaded.pem key=$CLUSTER_DIR/uploaded.key
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650 -subj /CN=own.example.com \
    -addext subjectAltName=DNS:own.example.com,IP:198.18.0.200 -keyout "$key" -out "$pem" 2>/dev/null
  jq -n --arg pem "$pem" --arg key "$key" \
    '{pebble: {listenAddress: "198.18.0.200:14000", certificate: $pem, privateKey: $key}}' >"$CLUSTER_DIR/pebble.json"
  serve_in_background client pebble-challtestsrv -dns01 :8053 -http01 '' -https01 '' -tlsalpn01 ''
  serve_in_background client env PEBBLE_VA_NOSLEEP=1 PEBBLE_VA_ALWAYS_VALID=1 PEBBLE_WFE_NONCEREJECT=0 \
    pebble -config "$CLUSTER_DIR/pebble.json"
  ctl edge enable --detach --no-resolve-image --image busybox:latest --env KEPT=yes --email admin@example.com \
    --acme-directory https://198.18.0.200:14000/dir --acme-cacert "$pem" --dns-provider exec \
    --acme-env EXEC_PATH=/bin/true --dns-resolver 198.18.0.200:8053 --dns-skip-check
  ctl edge certificate add "$pem" "$key"
  ctl edge certificate order '*.apps.example.com'
  eventually 30 "both certificates" reports /swarmd/edge '[.Hosts[].Certificate] | contains(["acme", "uploaded"])'
  ctl edge disable
  stop_servers
  ctl policy set --share 'host:*.apps.example.com' --share port:8000-8009 bank
}

deploy_vault() {
  printf first >"$CLUSTER_DIR/vault.key"
  KEY_FILE=$CLUSTER_DIR/vault.key ctl stack deploy --resolve-image never -c "$objects_dir/vault.yml" vault 2>&1
}
has_key() { [ "$(in_service 1 vault_web cat /run/secrets/key)" = "$1" ]; }

create_credentials() {
  create_providers
  create_certificates
  deploy_vault
  eventually 60 "the secret" has_key first
  printf rotated | ctl secret rotate --quiet vault_key -
}

# describe_credentials NODE: like describe_objects, which has the rotated secret.
describe_credentials() {
  {
    api "$1" /swarmd/edge | jq '{edge: (.Hosts |= INDEX(.Host))}'
    api "$1" /swarmd/edge/disabled | jq '{disabledEdge: .}'
    { api "$1" /swarmd/identity-providers/jobs; api "$1" /swarmd/identity-providers/staff; } | jq -s '{providers: .}'
  } | jq -sS add
}

# It holds for a day after create_credentials.
check_session() { is "the recorded session's role" deployer "$(with_token session whoami --format '{{.Role}}')"; }
# The issuer must be running.
check_credentials() {
  local token
  token=$(sign_in)
  is "the services that a new session shows" bank_suspect "$(SWARMCTL_TOKEN=$token ctl service ls --format '{{.Name}}')"
  eventually 60 "the rotated secret" has_key rotated
  deploy_vault | finds 'vault_key keeps its current value' || fail "the replaced value of the secret was forgotten"
  ctl edge enable --detach --no-resolve-image >/dev/null
  reports /services/edge 'any(.Spec.TaskTemplate.ContainerSpec.Env[]; . == "KEPT=yes")' ||
    fail "the edge has lost its service's settings"
  ctl edge disable >/dev/null
}
