#!/usr/bin/env bash
# A marker stands wherever users put passwords. No route, command, page, metric, event or record shows it unasked.
# shellcheck source=Tests/ClusterTests/Scenarios/lib/parts.sh
source "$(dirname "$0")/lib/parts.sh"
here=$(cd "$(dirname "$0")" && pwd)/marker
DAEMON_ARGS="--metrics-addr 0.0.0.0:9323 --dashboard-addr 0.0.0.0:9000" cluster up 1 >/dev/null
work=$CLUSTER_DIR/work
cp -r "$here/stack" "$work"
cd "$work"

# quiet CMD...: whatever its status, CMD prints neither marker. Its output is kept in $said.
quiet() {
  said=$("$@" 2>&1) || true
  ! grep -E 'plum-tart|fig-jam' <<<"$said" || fail "a marker in the output of: $*"
}
says() { grep -qF -e "$1" <<<"$said" || fail "no '$1' in: $said"; }
deploy() { ctl stack deploy --resolve-image never --build -c stack.yml "$@" shop; }
set_markers() { printf 'PASSWORD=plum-tart-%s\nLABEL=fig-jam-%s\n' "$1" "$1" >.env; }

echo "== builds, plans and deployments"
echo plum-tart-file | tee db_password npmrc unused_password >/dev/null
echo FROM_FILE=plum-tart-env | tee web.env debug.env >/dev/null
echo plain >named.txt
set_markers 1
quiet deploy --wait
says "out of the image: .env, db_password, debug.env, npmrc, unused_password, web.env"
is "the markers in the image" "" "$(ctl service exec shop_web sh -c 'grep -rlE "plum-tart|fig-jam" /app || true')"
is "the context, and a secret's file that is copied by name" "plain" \
  "$(ctl service exec shop_web sh -c 'test -e /app/Dockerfile && cat /named.txt')"
set_markers 2
for format in text json; do
  quiet deploy --dry-run --format $format
  says environment.DATABASE_URL
done
said=$(deploy --dry-run --show-values 2>&1) || true
says "environment.PASSWORD: plum-tart-1 -> plum-tart-2"
quiet deploy --wait
quiet ctl stack rollback --dry-run shop
says "command: <redacted> -> <redacted>"
said=$(ctl stack diff --show-values shop)
says fig-jam-2

echo "== failures that quote a value"
# fails_with PROFILE TEXT
fails_with() {
  quiet ctl stack deploy --resolve-image never --wait --timeout 60s --profile "$1" -c broken.yml broken
  says "$2"
}
fails_with typo "executable file not found"
fails_with mount "failed to mount"
fails_with loud "cannot log in with [hidden]"
fails_with sick "[hidden] is wrong"
PASSWORD='plum-tart{{x' quiet ctl stack deploy --resolve-image never --profile loud -c broken.yml template
says 'variable "PASSWORD" is not a valid template'
quiet ctl service trigger --wait shop_nightly
says "executable file not found"

echo "== other objects"
ctl run -d --name box --network none -e PASSWORD=plum-tart-box --label note=fig-jam --health-cmd 'true plum-tart' \
  busybox:latest sh -c 'exec sleep 1000' plum-tart-box >/dev/null
ctl exec box true plum-tart-exec
ctl volume create -o type=cifs -o device=//me:plum-tart@127.0.0.1/a -o o=password=plum-tart --label note=fig-jam \
  share >/dev/null
ctl network create -o token=plum-tart --label note=fig-jam local >/dev/null 2>&1
ctl service run --entrypoint true shop_web plum-tart-once >/dev/null 2>&1
api 1 '/images/create?fromImage=me:plum-tart@127.0.0.1:1/app' -X POST >/dev/null
quiet ctl build http://me:plum-tart@127.0.0.1:1/app.git

echo "== the search"
cluster client python3 -B "$here/search.py" "$SWARM_BIN/swarmctl" "$CLUSTER_DIR/n1/swarmd.sock" \
  "$root/Sources/Documentation/reference" "$root/Sources/Server/CDashboard/Page" || fail "the search"
quiet cluster logs 1
says task.failed
