# access.md: a token, the API over TLS, roles of certificates, and a sign-in at Glewlwyd.
# shellcheck shell=bash disable=SC2154
etc=$(mktemp -d "$CLUSTER_DIR/access-XXXXXX")
trusted=$etc/docker/certs.d/198.18.0.200:4593
mkdir -p "$trusted" /etc/docker
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=sign-in -addext subjectAltName=IP:198.18.0.200 \
  -keyout "$etc/key.pem" -out "$etc/cert.pem" 2>/dev/null
cp "$etc/cert.pem" "$trusted/ca.crt"
on_host 1 mount --bind "$etc/docker" /etc/docker
PYTHONPATH=$root/Scripts/bench.d:$parts/../observe.d/sign-in \
  serve_in_background client python3 -B "$parts/approve_sign_in.py" "$etc"
trap stop_servers EXIT
stand_in /etc/swarmd "$etc"
stand_in https://id.example.com https://198.18.0.200:4593/api/oidc
stand_in "ClientID: swarm" $'ClientID: swarm\nScopes: [openid]'
stand_in "prod auth login" "prod auth login 2>&1 | tee $etc/login"

# The test bed's own --host overrides SWARMD_HOST.
apply_settings() {
  local file=$example_home/etc/swarmd/swarmd.env
  DAEMON_WRAP="env $(grep ^SWARMD "$file" | xargs)" restart 1 --host "$(grep -o 'tcp://.*' "$file")"
  await_healthy
}
await_provider() {
  eventually 30 "the provider is set up" test -s "$etc/secret"
  cp "$etc/secret" "$example_home"
}
run_examples access.md
ctl stack rm --detach=false shop >/dev/null
ctl auth provider rm corp >/dev/null
ctl certificate-role rm ci.example.com '*' &>/dev/null
ctl token rm shop-ci >/dev/null
on_host 1 umount /etc/docker
restart 1
