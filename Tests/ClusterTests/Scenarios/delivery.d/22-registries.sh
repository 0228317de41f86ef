# Registries as they are deployed: off loopback, with token servers, private CAs and unusual images.
# shellcheck disable=SC2154  # run_parts sets $parts
work=$CLUSTER_DIR/registries lan=198.18.0.200 architecture=$(dpkg --print-architecture)
export DOCKER_CONFIG=$work/login
mkdir -p "$work"/etc/swarmd/certs.d/$lan:{5441,5445,5446} "$work/context"
openssl req -x509 -newkey rsa:2048 -nodes -days 90 -subj /CN=ca -addext subjectAltName=IP:$lan -keyout "$work/key" \
  -out "$work/ca.crt" 2>/dev/null
for folder in "$work"/etc/swarmd/certs.d/*; do cp "$work/ca.crt" "$folder"; done
on_host 1 mount -t overlay -o "lowerdir=$work/etc:/etc" overlay /etc
trap 'stop_servers; on_host 1 umount --lazy /etc' EXIT
printf 'version: 0.1\nstorage: {inmemory: {}}\nhttp: {addr: "%s:5090"}\n' $lan >"$work/registry.yml"
serve_in_background client docker-registry serve "$work/registry.yml"
serve_in_background client python3 -B "$parts/outside/registry.py" "$work" "$CLUSTER_DIR/busybox.tar" "$architecture"
restart 1 --insecure-registry=$lan:{5080,5082,5090,5443}
await_healthy
eventually 30 "the registries listen" test -e "$work/requests"

echo "== a registry's settings apply to its token server"
log_in() { ctl login -u ci --password-stdin "$lan:$1" <<<example; }
for port in 5080 5441 5443; do log_in $port >"$work/out" 2>&1 || fail "port $port: $(cat "$work/out")"; done
refused 'unknown authority' log_in 5442
refused 'not protected by TLS' log_in 5445
refused '1.2 is the oldest' log_in 5446
authority=$work/etc/swarmd/certs.d/$lan:5441/ca.crt
expired_copy "$work/ca.crt" "$work/key" >"$authority"
log_in 5441 >/dev/null 2>&1 && fail "an expired CA is trusted"
is "the warnings about an expired CA" registry-file "$(expiring)"
cp "$work/ca.crt" "$authority"
log_in 5441 >"$work/out" 2>&1 || fail "after the CA's replacement: $(cat "$work/out")"
ctl image tag busybox:latest localhost:5000/own
create own --replicas 0 localhost:5000/own
# doctor uses the node's own copy of the state, which a read brings up to date.
ctl service inspect own >/dev/null
ctl doctor >"$work/out" || true
for note in "$lan:5080 needs no TLS" "localhost:5000 is on loopback"; do
  finds "^note .*$note" "$work/out" || fail "doctor does not say '$note'"
done

echo "== a nested index, a layer with a wrong label, and 32 bits"
chosen() { ctl service exec app env | finds -x "CHOSEN=$1"; }
ctl service create -d --with-registry-auth --name app --stop-grace-period 0s --constraint node.hostname==node1 \
  $lan:5080/app:nested sleep 999 >/dev/null
eventually 30 "the image in the inner index" chosen "$architecture"
if [ "$architecture" = amd64 ]; then
  ctl service update -d --with-registry-auth --image $lan:5441/app:narrow app >/dev/null
  eventually 30 "the image for 386" chosen 386
fi

echo "== a login follows neither a service nor a redirect to another registry"
ctl service update -d --no-resolve-image --image $lan:5082/app:nested app >/dev/null
eventually 30 "a request to the other token server" grep '^5083 GET /token' "$work/requests"
refused unauthorized ctl image pull $lan:5080/moved/app:nested
is "logins at the other registry" "" "$(grep -E '^508[23] .* (Basic|Bearer) ' "$work/requests")"
ctl service rm app own >/dev/null

echo "== a push compresses built and imported layers"
printf 'FROM busybox:latest\nRUN yes | head -c 8000000 >/text\n' >"$work/context/Dockerfile"
ctl build -q -t plain "$work/context" >/dev/null
ctl image tag plain $lan:5090/built:1
digest=$(ctl image push $lan:5090/built:1 | grep -o 'sha256:[0-9a-f]\{64\}')
size=$(cluster client curl -s "http://$lan:5090/v2/built/manifests/$digest" | jq '[.layers[].size] | add')
[ "$size" -lt "$(stat -c %s "$CLUSTER_DIR/busybox.tar")" ] || fail "the pushed layers have $size bytes"
ctl image push $lan:5090/built:1 | finds "$digest" || fail "a second push gives another digest"
ctl image rm plain $lan:5090/built:1 localhost:5000/own >/dev/null
is "the file after a pull" "8000000 /text" "$(ctl run --rm $lan:5090/built:1 wc -c /text 2>/dev/null)"

echo "== the registry has the digest that a build, a service or the image shows"
digests() { ctl image inspect -f '{{join .RepoDigests " "}}' "$1"; }
# Only busybox has a plain layer.
for row in "small $lan:5090/built:1" "deployed busybox:latest" "unused busybox:latest"; do
  name=${row% *} image=$lan:5090/${row% *}
  printf 'FROM %s\nRUN yes %s | head -c 100000 >/more\n' "${row#* }" "$name" >"$work/context/Dockerfile"
  ctl build -q -t "$image" "$work/context" >/dev/null
  built=$(digests "$image")
  [ "$name" != deployed ] || create deployed --replicas 0 "$built"
  pushed=$image@$(ctl image push "$image:latest" | grep -o 'sha256:[0-9a-f]\{64\}')
  is "the digests of $name" "$pushed" "$(digests "$image")"
  [ "$name" = unused ] || is "the pushed digest of $name" "$built" "$pushed"
  ctl image rm "$image" >/dev/null
done
ctl service rm deployed >/dev/null
