# identities.md, the files' owner, renewals and rotations, and the recipe for Vault.
# shellcheck shell=bash disable=SC2154 # common.sh defines `root`.
work=$(mktemp -d "$CLUSTER_DIR/identity-XXXXXX")
cd "$work" || exit
trap stop_servers EXIT
domain=$(ctl info --format '{{.Swarm.Cluster.ID}}')
stand_in 8k2vq0x7m4c1t9zr5hw3n6bdy "$domain"
run_examples identities.md
ctl stack rm shop >/dev/null
refused "needs an identity" create bad --identity-audience vault busybox:latest
refused "invalid issuer" ctl identity set --issuer id.example.com

echo "the image's user has the files from its first moment"
mkdir image
printf 'FROM busybox:latest\nCOPY passwd /etc/\nUSER app\n' >image/Dockerfile
echo 'app:x:1234:4321::/:/bin/sh' >image/passwd
cluster ctl 2 build --quiet -t named-user image >/dev/null
create named --container-identity --identity-audience vault --read-only --restart-condition none \
  --constraint node.role==worker named-user sh -c 'cat /run/identity/* >/dev/null && exec sleep 999'
eventually 20 "the task" runs named 1
container=$(cluster ctl 2 ps -q --filter name=named)
inside() { cluster ctl 2 exec -w /run/identity "$container" "$@"; }
is "the key" "1234:4321 400 tmpfs" "$(inside stat -Lc '%u:%g %a' svid_key.pem) $(inside stat -fc %T .)"
refused "Read-only" inside touch x
# keep FOLDER: copies the task's files.
keep() { mkdir "$1" && inside tar -ch svid.pem svid_key.pem bundle.pem token | tar -xC "$1"; }
trusts() { openssl verify -x509_strict -CAfile "$1/bundle.pem" "$2/svid.pem"; }
keep first
is "the certificate's key" "$(openssl pkey -pubout <first/svid_key.pem)" "$(openssl x509 -pubkey -noout <first/svid.pem)"
is "a one-off command's name" "spiffe://$domain/service/named" "$(ctl service run named cat /run/identity/token </dev/null |
  jq -Rr 'split(".")[1] | gsub("-"; "+") | gsub("_"; "/") | @base64d | fromjson.sub')"

if is_selected mesh.d/identity.sh:vault && has_program micromamba "the recipe for Vault"; then
  echo "Vault gives each stack only its own secrets"
  program=$(conda_program vault)
  export VAULT_ADDR=http://198.18.0.200:8200 VAULT_TOKEN=test
  vault() { cluster client "$program" "$@"; }
  configure() {
    PATH=${program%/*}:$SWARM_BIN:$PATH SWARM_HOST=$(cluster sock 1) cluster client "$root/Compose/vault/configure.sh" >/dev/null
  }
  login() { vault write -field=token auth/swarm/login role=stack jwt="$1"; }
  token_of() { ctl service exec "$1" cat /run/identity/token </dev/null; }
  has_logged() { ctl service logs "$1" | finds "$2"; }
  serve_in_background client "$program" server -dev -dev-no-store-token -dev-root-token-id test -dev-listen-address "${VAULT_ADDR#*//}"
  eventually 20 "Vault" vault secrets list
  configure
  # This build needs no library, but the loader.
  loader=$(ldd /bin/sh | awk '/ld-linux/ { print $1 }')
  echo "services: {app: {image: 'busybox:latest', volumes: ['$program:/bin/vault:ro', '$loader:$loader:ro']}}" >image.yml
  for stack in blog blog2; do
    eventually 10 "the secret" vault kv put "stacks/$stack/db" "password=$stack"
    ctl stack deploy --detach --resolve-image never -c "$root/Compose/vault/stack.yml" -c image.yml $stack >/dev/null
  done
  for stack in blog blog2; do eventually 20 "the password" has_logged ${stack}_app "of $stack has ${#stack} characters"; done
  old_token=$(token_of blog_app)
  session=$(login "$old_token")
  VAULT_TOKEN=$session refused "permission denied" vault read stacks/data/blog2/db
  refused 'claim "stack" is missing' login "$(<first/token)"
fi

echo "a rotation waits for every node, and a restarted daemon renews"
cluster stop 2 TERM >/dev/null
is "a rotation without the worker" 409 "$(api 1 /swarmd/identity/rotate -X POST -o /dev/null -w '%{http_code}')"
cluster start 2 >/dev/null
await_healthy
ctl identity rotate >/dev/null
keep second
[ "$(openssl x509 -issuer -noout <first/svid.pem)" != "$(openssl x509 -issuer -noout <second/svid.pem)" ] || fail "the same root signs"
trusts first second
trusts second first
[ -z "${old_token:-}" ] || login "$(token_of blog_app)" >/dev/null

echo "a revocation shuts out a quarantined task until its release"
ctl quarantine named >/dev/null
ctl identity rotate --revoke >/dev/null
ctl identity bundle >bundle.pem
keep third
refused "unable to get local issuer" trusts . third
ctl quarantine --release named >/dev/null
is_renewed() { inside cat svid.pem | openssl verify -CAfile bundle.pem; }
eventually 10 "the renewal" is_renewed
if [ -n "${old_token:-}" ]; then
  configure
  refused "signature" login "$old_token"
  echo "Vault also finds the keys by discovery"
  ctl identity set --issuer http://127.0.0.1:8201 >/dev/null
  ctl identity keys site >/dev/null
  serve_in_background client busybox httpd -f -p 127.0.0.1:8201 -h "$work/site"
  eventually 10 "discovery" vault write auth/swarm/config oidc_discovery_url=http://127.0.0.1:8201 jwt_supported_algs=ES256
  login "$(token_of blog_app)" >/dev/null
  ctl stack rm blog blog2 >/dev/null
fi

# Every key in PKCS#8 begins alike, as Base64 and as numbers.
{ api 1 /swarmd/identity; ctl audit --format json; ctl events --since 1h --until 0s; cluster logs 1; cluster logs 2; } >shown
is "private keys that are shown" 0 "$(grep -cE 'PRIVATE KEY|MIGHAgEA|48, ?129, ?135' shown)"
ctl identity set --issuer '' >/dev/null
ctl service rm named >/dev/null
