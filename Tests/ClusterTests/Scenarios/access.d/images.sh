# Image policies with a real registry, cosign and a scanner, and the CIS benchmark.
# Services and containers carry the label of the stack "img", so the other parts are not affected.
work=$CLUSTER_DIR/images registry=127.0.0.1:5000 label=com.docker.stack.namespace=img
mkdir -p "$work"
export DOCKER_CONFIG=$work/login
helpers=()
trap 'signal_own TERM "${helpers[@]}"' EXIT
# in_background ARGS...: `Scripts/cluster ARGS` until this part ends.
# shellcheck disable=SC2154  # common.sh sets root.
in_background() { "$root/Scripts/cluster" "$@" >>"$work/log" 2>&1 & helpers+=($!); }

htpasswd -Bbn tester secret >"$work/passwords"
cat >"$work/registry.yml" <<END
version: 0.1
storage: { inmemory: {} }
auth: { htpasswd: { realm: test, path: $work/passwords } }
http: { addr: ":5000" }
END
cat >"$work/scanner.py" <<'END'
import http.server, json
class Scanner(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        query = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        allowed = self.headers["Authorization"] == "Bearer scanner-s3cret" and query.get("Tag", "bundle") != "bundle"
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({"Allowed": allowed, "Reason": "CVE-0 in stack " + query["Stack"]}).encode())
http.server.HTTPServer(("198.18.0.200", 8099), Scanner).serve_forever()
END
in_background client docker-registry serve "$work/registry.yml"
in_background client python3 "$work/scanner.py"
# On a loopback address a registry needs no TLS.
for node in 1 2 4; do
  in_background run $node socat TCP-LISTEN:5000,bind=127.0.0.1,fork,reuseaddr TCP:198.18.0.200:5000
  eventually 30 "the registry on node $node" cluster run $node curl -s "http://$registry/v2/"
done
eventually 30 "the scanner" cluster client curl -s http://198.18.0.200:8099
ctl login -u tester --password-stdin $registry <<<secret >/dev/null 2>&1

app=$registry/team/app
# publish TAG: pushes an image with a digest of its own, and prints the digest.
publish() {
  ctl image import -c 'ENV PATH=/bin' -c "ENV BUILD=$1" - "$app:$1" <"$CLUSTER_DIR/busybox.tar" >/dev/null
  ctl image push "$app:$1" | grep -o 'sha256:[0-9a-f]\{64\}' | tail -1
}
# in_sequence CMD...: repeats CMD if the leader wrote a rolling update's status between its read and its write.
in_sequence() {
  local output
  for _ in {1..10}; do
    if output=$("$@" 2>&1); then return; fi
    [[ $output == *"out of sequence"* ]] || break
  done
  echo "$output" >&2
  return 1
}
# Through another manager, and without the client's own lookup of the digest.
service() { in_sequence cluster ctl 2 service "$1" -d --with-registry-auth --no-resolve-image "${@:2}"; }
create() { service create --name "$1" --label $label --init --constraint node.hostname==node4 "$2" sleep 1000; }
image_of() { ctl service inspect --format '{{.Spec.TaskTemplate.ContainerSpec.Image}}' "$1"; }
run_on_worker() { cluster docker 4 run --rm --network none --label $label "$1" env | sed -n 's/^BUILD=//p'; }
unsigned=$(publish unsigned)

echo "-- allowed repositories and digests"
ctl policy image set --stack img --allow $registry/team --require-digest >/dev/null
refused "allows only images from $registry/team.*requires a digest" create img_web busybox
refused "allows only images" create img_web "$registry/team-b/app@$unsigned"
refused "allows only images" run_on_worker busybox
refused "invalid image policy: key 1" ctl policy image set --stack img --key "$work/registry.yml"
is "the policy after a malformed one" true \
  "$(ctl policy image inspect --stack img --format '{{.Policy.RequireDigest}}')"
create img_web "$app@$unsigned"

echo "-- the CIS benchmark"
eventually 60 "the service" runs img_web 1
if report=$(cluster ctl 2 doctor --cis --format json); then fail "doctor --cis found no problem: $report"; fi
# reported CHECK: the objects of its problem.
reported() {
  jq -r --arg check "$1" '.Findings[] | select(.Check == $check and .Status == "problem") | .Objects[]' <<<"$report"
}
reported 4.1 | finds -x img_web || fail "the image's user on the worker is not reported: $report"
reported 7.2 | finds -x node4 || fail "the worker's listen address is not reported: $report"
is "findings without a remedy" 0 \
  "$(jq '[.Findings[] | select(.Status != "ok" and .Remedy == null)] | length' <<<"$report")"
refused "PROBLEM +7.3 +overlay networks without encryption.*ingress" ctl doctor --cis

if has_program micromamba "signatures"; then
  echo "-- signatures"
  program=$(conda_program cosign)
  # The client's namespace has no route beyond the test's LAN.
  cosign() {
    COSIGN_PASSWORD='' HOME=$work cluster client "$program" "$@" >"$work/out" 2>&1 || fail "cosign: $(cat "$work/out")"
  }
  sign() { cosign sign --yes --use-signing-config=false --tlog-upload=false --key "$work/$1.key" "${@:2}"; }
  cosign generate-key-pair --output-key-prefix "$work/ours"
  openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 | openssl pkey -pubout >"$work/other.pub"
  bundle=$(publish bundle) classic=$(publish classic)
  sign ours "$app@$bundle"
  sign ours --new-bundle-format=false "$app@$classic"

  ctl policy image set --stack img --key "$work/other.pub" >/dev/null
  refused "not signed with a trusted key" service update --image "$app:bundle" img_web
  ctl policy image set --stack img --key "$work/other.pub" --key "$work/ours.pub" >/dev/null
  refused "has no cosign signature" create img_other "$app:unsigned"
  service update --image "$app:bundle" img_web
  is "the pinned image" "$app:bundle@$bundle" "$(image_of img_web)"
  # A return to a task that still runs is never refused.
  runs_build() { cluster ctl 4 exec "$(cluster ctl 4 ps -q --filter name=img_web)" env | finds -x "BUILD=$1"; }
  eventually 60 "the pinned image" runs_build bundle
  refused "has no cosign signature" in_sequence docker service rollback -d img_web
  printf 'services:\n  a: {image: "%s"}\n  b: {image: "%s"}\n' "$app:classic" "$app:unsigned" >"$work/stack.yml"
  refused "service img_b: .* has no cosign signature" \
    ctl stack deploy --with-registry-auth -c "$work/stack.yml" img
  is "the services after a refused stack" img_web "$(ctl service ls --filter label=$label --format '{{.Name}}')"

  echo "-- a local image cannot stand in for a signed one"
  cluster ctl 4 image tag busybox:latest "$app:classic"
  refused "was not pulled from" run_on_worker "$app:classic"
  cluster ctl 4 image save "$app:classic" -o "$work/forged.tar"
  tar -C "$work" -xf "$work/forged.tar" manifest.json
  jq --arg name "$app@$classic" '.[0].RepoTags = [$name]' "$work/manifest.json" >"$work/renamed.json"
  mv "$work/renamed.json" "$work/manifest.json"
  tar -C "$work" -rf "$work/forged.tar" manifest.json
  cluster ctl 4 image load -i "$work/forged.tar" >/dev/null
  service update --image "$app:classic" img_web
  eventually 60 "the signed image" runs_build classic
  cluster docker 4 pull -q "$app:classic" >/dev/null
  is "a signed standalone container" classic "$(run_on_worker "$app:classic")"
else
  publish bundle >/dev/null
fi

echo "-- a scanner"
ctl policy image set --stack img --scanner http://198.18.0.200:8099/check --scanner-token-file - \
  <<<scanner-s3cret 2>&1 | finds 'replaces one that had .*--key' || fail "the loss of the key causes no warning"
refused "rejected it: CVE-0 in stack img" service update --image "$app:bundle" img_web
service update --image "$app:unsigned" img_web
# This scanner refuses what it cannot find in a registry, so it still judges a build's base.
mkdir "$work/context"
build_from() {
  printf 'FROM %s\nENV A=1\n' "$app:$1" >"$work/context/Dockerfile"
  ctl build --stack img -t img_built "$work/context"
}
build_from unsigned 2>&1 | finds 'only the base of image .* is approved so far' || fail "the build on a good base"
refused "nor is its base approved" build_from bundle
ctl image rm img_built >/dev/null
if { ctl policy image ls --format json; ctl audit; cluster logs 1; cluster logs 2; } | finds scanner-s3cret; then
  fail "the scanner's token is shown"
fi

echo "-- without the registry and the scanner"
kill "${helpers[@]}"
wait "${helpers[@]}" || true
in_sequence ctl service scale -d img_web=0
service update --env-add A=1 img_web
refused "requires a scanner's verdict, but the request failed" create img_other "$app@$unsigned"
refused "the tag could not be resolved" create img_other "$app:unsigned"

ctl policy image rm --stack img >/dev/null
run_on_worker busybox || fail "a container is refused without a policy"
ctl service rm img_web >/dev/null
