# Builds with real buildah: swarmctl, the stock client, docker-py, git, source-to-image, stack files and admission.
# shellcheck shell=bash disable=SC2016  # the Dockerfiles expand their own variables
work=$(mktemp -d "$CLUSTER_DIR/build-XXXXXX")
cd "$work" || exit
# build ARGS...: a build that must succeed. Its output is in the file `output`.
build() { ctl build "$@" >output 2>&1 || fail "build $*: $(cat output)"; }
inside() { ctl run --rm --network none "$@"; }
image_id() { ctl image inspect --format '{{.Id}}' "$1"; }
# project FOLDER LINE...: a folder with a Dockerfile that starts from busybox.
project() { mkdir -p "$1"; printf '%s\n' 'FROM busybox:latest' "${@:2}" >"$1/Dockerfile"; }
# post ARCHIVE: the answer to a build of this context.
post() { api 1 '/build?t=posted' -X POST -H 'Content-Type: application/x-tar' -T "$1"; }

echo "-- a Dockerfile (at $SECONDS s)"
mkdir -p app/logs
touch app/logs/debug.log app/logs/keep.log app/.env
printf '%s\n' .env logs '!logs/keep.log' Dockerfile >app/.dockerignore
cat >app/Dockerfile <<'END'
ARG BASE=missing
FROM $BASE AS compile
ARG WORD
COPY . /src
RUN echo "$WORD" $(cd /src && find . -type f | sort) >/result
FROM $BASE AS app
VOLUME /data
COPY --from=compile /result /data/
CMD ["cat", "/data/result"]
FROM missing AS unused
END
app=(-t app --target app --build-arg BASE=busybox:latest --build-arg 'WORD=two words' app)
build "${app[@]}"
finds 'STEP 1/4: FROM busybox:latest' output || fail "no progress: $(cat output)"
is "the image's output" "two words ./.dockerignore ./logs/keep.log" "$(inside app)"
is "the image's volumes" '{"/data":{}}' "$(ctl image inspect --format '{{json .Config.Volumes}}' app)"
first=$(image_id app)
touch app/logs/keep.log app/logs/new.log
is "the image after changes of times and ignored files" "$first" "$(ctl build -q "${app[@]}")"

project stamped 'ARG GIVEN' 'ARG OWN=1' 'ENV VERSION=$GIVEN.$OWN'
stamped() { build -t stamped --build-arg "GIVEN=$1" stamped; inside stamped sh -c 'echo $VERSION'; }
is "a version from arguments" 1.1 "$(stamped 1)"
is "the version after another argument" 2.1 "$(stamped 2)"
sed -i s/OWN=1/OWN=2/ stamped/Dockerfile
is "the version after another default" 2.2 "$(stamped 2)"
is "the image's labels" '{"com.swarmd.built":"true"}' "$(ctl image inspect --format '{{json .Config.Labels}}' stamped)"

echo "-- bad input (at $SECONDS s)"
project failing 'RUN echo the reason; exit 3'
refused 'failed at STEP 2/2: RUN echo the reason; exit 3: exit status 3' ctl build -t app failing
is "the tag after a failed build" "$first" "$(image_id app)"
refused 'Cannot locate specified Dockerfile' ctl build app/logs
truncate -s 3G failing/large
refused 'larger than 2 GiB.*\.dockerignore' ctl build failing
{ tar -c -C failing large || true; } | head -c 10240 >large.tar
post large.tar | finds 'larger than 2 GiB' || fail "a large context: $(post large.tar)"
tar -cPf escaping.tar -C failing --transform 's,^,../,' Dockerfile
post escaping.tar | finds '"message":.*\.\./Dockerfile' || fail "a path with ..: $(post escaping.tar)"
rm failing/large

echo "-- a client that leaves (at $SECONDS s)"
project slow "RUN echo started; sleep 1$$"
tar -cf slow.tar -C slow .
curl -sN -m 60 --unix-socket "$CLUSTER_DIR/n1/swarmd.sock" -X POST -T slow.tar http://engine/build >slow.out &
client=$!
eventually 30 "the progress of a running step" grep -F 'started\n' slow.out
kill $client
is_stopped() { ! pgrep -xf "sleep 1$$" && [ -z "$(ls "$CLUSTER_DIR/n1/data/builds/jobs")" ]; }
eventually 30 "the build stops, and its files go" is_stopped

echo "-- the stock client and docker-py (at $SECONDS s)"
project stock 'COPY word /'
echo classic >stock/word
DOCKER_BUILDKIT=0 docker build -t stock stock >output 2>&1 || fail "docker build: $(cat output)"
is "the stock client's image" classic "$(inside stock cat /word)"
DOCKER_HOST=$(cluster sock 1) test_python - >output 2>&1 <<'END' || fail "docker-py: $(cat output)"
import docker
client = docker.from_env()
image, _ = client.images.build(path="stock", tag="stock:python", labels={"a": "b"}, gzip=False)
assert image.labels["a"] == "b" and "stock:python" in image.tags, image.attrs
try:
    client.images.build(path="failing")
    raise AssertionError("the failing build succeeded")
except docker.errors.BuildError as error:
    assert "exit status 3" in error.msg, error.msg
END

DOCKER_BUILDKIT=0 docker build -q -f - stamped <<<'FROM busybox:latest' >/dev/null || fail "a Dockerfile on stdin"

echo "-- source-to-image, from git (at $SECONDS s)"
project builder 'LABEL io.openshift.s2i.scripts-url=image:///s2i' 'COPY --chmod=755 assemble run /s2i/' 'USER 1001'
printf '#!/bin/sh\necho $(id -u) $(cat /tmp/src/word) $(wget -qO- $SERVER/HEAD) >/tmp/src/out\n' >builder/assemble
printf '#!/bin/sh\ncat /tmp/src/out\n' >builder/run
build -t builder builder
mkdir -p repository/web
echo source >repository/web/word
git init -q -b release repository
git -C repository add .
git -C repository -c user.name=test -c user.email=test@example.com commit -qm first
cluster client sh -c 'echo $$ >git.pid; exec "$(git --exec-path)/git-daemon" --export-all --base-path=.' &>/dev/null &
cluster client sh -c 'echo $$ >http.pid; exec busybox httpd -f -p 8418 -h repository/.git' &>/dev/null &
trap 'signal_own TERM $(cat "$work"/*.pid)' EXIT
url=git://198.18.0.200/repository
eventually 20 "the git server" cluster client git ls-remote $url
build -t assembled --builder-image builder --build-arg SERVER=http://198.18.0.200:8418 "$url#release:web"
is "the assembled image" "1001 source ref: refs/heads/release" "$(inside assembled)"
refused 'cannot fetch missing from git://' ctl build "$url#missing"

echo "-- a stack, with a token for it (at $SECONDS s)"
token=$(ctl token create -q --role deployer --stack site site-ci)
project site/web 'COPY word /' 'CMD ["sleep", "1000"]'
echo one >site/web/word
cat >site/stack.yml <<'END'
services:
  web:
    build: web
    stop_grace_period: 1s
    deploy: {placement: {constraints: [node.hostname == node1]}, update_config: {monitor: 1s}}
END
deploy() { as "$token" ctl stack deploy --build --wait --timeout 60s -c site/stack.yml site; }
state() { ctl service inspect --format '{{.Version.Index}} {{.Spec.TaskTemplate.ContainerSpec.Image}}' site_web; }
served() { ctl exec "$(ctl ps -q --filter name=site_web)" cat /word; }
deploy >output 2>&1 || fail "the first deployment: $(cat output)"
is "the deployed file" one "$(served)"
before=$(state)
deploy >output 2>&1 || fail "the second deployment: $(cat output)"
is "the service after deploying unchanged source" "$before" "$(state)"
echo two >site/web/word
echo '  worker: {build: ../failing}' >>site/stack.yml
refused 'cannot build service site_worker: the build failed at STEP 2/2' deploy
is "the service after a failed build" "$before" "$(state)"
sed -i '$d' site/stack.yml
deploy >output 2>&1 || fail "the third deployment: $(cat output)"
is "the changed file" two "$(served)"

echo "-- rights and admission (at $SECONDS s)"
refused 'needs the right "build"' as "$(ctl token create -q --role viewer site-viewer)" ctl build stock
refused '\[name\]' as "$token" ctl build -t app stock
refused '\[host-network\]' as "$token" ctl build -t site_web --network host stock
project mounting 'RUN --mount=source=..,target=/up true'
refused '\[host-path\]' as "$token" ctl build -t site_web mounting
audited() { ctl audit --actor site-ci --stack site --action image.build --result "$1" --no-trunc | finds "$2"; }
eventually 20 "the audit log has the builds" audited ok site_web
eventually 20 "the audit log has the failed build" audited failed site_worker
eventually 20 "the audit log has the refused build" audited refused host-network

echo "-- another stack's image (at $SECONDS s)"
rival=$(ctl token create -q --role deployer --stack rival rival-ci)
pinned=$(state | cut -d' ' -f2)
id=$(image_id "$pinned")
borrow() {
  as "$rival" ctl service create -d --no-resolve-image --restart-condition none --constraint node.hostname==node1 \
    -l com.docker.stack.namespace=rival --name rival_web "$1"
}
refused '\[ownership\]' borrow "$pinned"
borrow "$id" >/dev/null
rejected() { ctl service ps --no-trunc rival_web | finds 'not built for stack rival'; }
eventually 30 "the node rejects the image's ID" rejected
mkdir borrowed
for text in "FROM $id" "FROM scratch\nCOPY --from=$pinned /word /" "FROM $pinned"; do
  printf '%b\n' "$text" >borrowed/Dockerfile
  refused 'not built for stack rival' as "$rival" ctl build -t rival_web borrowed
done
ctl policy set --share image:site_web rival >/dev/null
as "$rival" build -t rival_web --label com.swarmd.built.stack=site borrowed
is "the new image's stack" rival "$(ctl image inspect -f '{{index .Config.Labels "com.swarmd.built.stack"}}' rival_web)"
refused 'No such image' api 1 /distribution/rival_web/json --fail-with-body -H "Authorization: Bearer $token"
ctl policy rm rival >/dev/null

ctl stack rm --wait site rival >/dev/null
ctl token rm site-ci site-viewer rival-ci >/dev/null
is "the caches in system df" 3 "$(ctl system df --format '{{.Type}} {{.TotalCount}}' | sed -n 's/^Build Cache //p')"
for flags in '--filter until=24h' '--keep-storage 10GB'; do
  # shellcheck disable=SC2086  # a flag and its value
  DOCKER_BUILDKIT=0 docker builder prune -f $flags | finds ' 0B$' || fail "builder prune $flags removed something"
done
ctl builder prune | finds -E 'reclaimed space: [1-9]' || fail "builder prune freed nothing"
is "the caches after pruning" "" "$(ls "$CLUSTER_DIR/n1/data/builds/cache")"
