# shellcheck shell=bash disable=SC2154
# `stack init`, and its templates `cron` and `git`. The tutorial, database.sh and observe.sh deploy the others.
echo "-- stack init"
init() { env -C "$1" SWARM_HOST="unix://$CLUSTER_DIR/absent.sock" "$SWARM_BIN/swarmctl" stack init "${@:2}"; }
work=$(mktemp -d "$CLUSTER_DIR/templates-XXXXXX")
is "the templates" "TEMPLATE app web postgres postgres-ha cron monitoring forwardauth git mesh scanner logs" \
  "$(init "$work" | cut -d ' ' -f 1 | xargs)"
refused 'Choose one of app' init "$work" ../web
echo mine >"$work/stack.yml"
refused 'overwrite stack.yml' init "$work" web
mv "$work/stack.yml" "$work/www"
refused 'www: .*Nothing was written' init "$work" web
is "the directory after two refusals" "www mine" "$(ls "$work") $(cat "$work/www")"
web=$(umask 077 && template web)
diff -r -x stack.schema.json "$root/Compose/hello" "$web" || fail "the template differs from its source"
SWARM_HOST="unix://$CLUSTER_DIR/absent.sock" "$SWARM_BIN/swarmctl" stack schema | cmp - "$web/stack.schema.json" ||
  fail "stack schema prints another schema than stack init writes"
mkdir "$work/own" && echo mine >"$work/own/stack.schema.json"
init "$work/own" cron 2>&1 | finds 'Kept the existing stack.schema.json' || fail "the existing schema is not reported"
is "the existing schema" mine "$(cat "$work/own/stack.schema.json")"
is "the modes" "644 755 755" "$(stat -c %a "$web"/{Dockerfile,www,www/cgi-bin/index.cgi} | xargs)"

echo "-- cron"
ctl stack deploy --resolve-image never -c "$(template cron)/stack.yml" cron >/dev/null
ctl service trigger --wait cron_report >/dev/null
ctl service runs --logs last cron_report | finds 'report [0-9]* for 2' || fail "the job has printed no report"
ctl stack rm cron >/dev/null

echo "-- git"
files=$(template git)
git init -q -b main "$work/site"
# commit TEXT COMMAND
commit() {
  echo "$1" >"$work/site/text"
  printf 'FROM busybox:latest\nCOPY text /\nSTOPSIGNAL SIGKILL\nCMD %s\n' "$2" >"$work/site/Dockerfile"
  git -C "$work/site" add .
  git -C "$work/site" -c user.name=test -c user.email=test@example.com commit -q -m "$1"
}
echo 'services: {web: {build: ., volumes: [./text:/mounted], deploy: {update_config: {monitor: 1s}}}}' >"$work/site/stack.yml"
commit one 'sleep 1000'
# This machine's git stands in for the image, and serves the repository. A debug build needs the toolchain's libraries.
libraries=$(ldd "$SWARM_BIN/swarmctl" | sed -n 's|.* => \(.*\)/libswiftCore.so .*|\1|p')
loader=/lib64
[ -d $loader ] || loader=/lib
cat >"$files/test.yml" <<END
x-debian: &debian
  image: busybox:latest
  stop_signal: SIGKILL
  environment: {PATH: "/usr/local/bin:/usr/bin:/bin"}
  volumes: [/usr/bin:/usr/bin:ro, /usr/lib:/usr/lib:ro, /lib:/lib:ro, "$loader:/lib64:ro", "$work/site:/srv/site:ro"
    ${libraries:+, "$libraries:$libraries:ro"}]
services:
  sync: *debian
  server:
    <<: *debian
    command: [httpd, -f, -h, /www, -c, /logins]
    configs: [logins, {source: cgi, target: /www/cgi-bin/git, mode: 0555}]
configs:
  logins: {content: "/:reader:right\n"}
  cgi: {content: "#!/bin/sh\nGIT_PROJECT_ROOT=/srv GIT_HTTP_EXPORT_ALL=1 exec git http-backend\n"}
END
echo http://reader:right@server | ctl secret create site-git-login - >/dev/null 2>&1
STACK=site GIT_URL=http://server/cgi-bin/git/site GIT_SCHEDULE='0 0 29 2 *' SWARMCTL_PATH=$SWARM_BIN/swarmctl \
  ctl stack deploy --resolve-image never -c "$files/stack.yml" -c "$files/private.yml" -c "$files/test.yml" site-git >/dev/null
is_serving() { ctl service exec site-git_server nslookup -type=a server.; }
eventually 30 "the git server" is_serving
# polls STATUS PATTERN: one run ends with this status, and its log matches.
polls() {
  local status=0 log
  ctl service trigger --wait site-git_sync >/dev/null 2>&1 || status=$?
  log=$(ctl service runs --logs last site-git_sync 2>&1)
  [[ $status == "$1" && $log =~ $2 ]] || fail "expected status $1 and '$2', got $status: $log"
}
text() { ctl service exec site_web cat /text /mounted | xargs; }
polls 0 'Deployed commit'
is "the first commit" "one one" "$(text)"
ctl stack history site | finds "git-$(git -C "$work/site" rev-parse --short=12 HEAD)" || fail "the revision has no commit"
polls 0 'is at commit'
ctl service update --detach --label-add by=hand site_web >/dev/null
polls 0 'has drifted.*deploy.labels.by: <redacted>'
ctl service update --detach --env-add REPAIR_DRIFT=true site-git_sync >/dev/null

commit two 'sleep 1000'
echo http://reader:wrong@server | ctl secret rotate site-git-login - >/dev/null 2>&1
polls 1 'cannot read the branch'
is "the stack after a failed fetch" "one one" "$(text)"
echo http://reader:right@server | ctl secret rotate site-git-login - >/dev/null 2>&1
polls 0 'Deployed commit'
is "the second commit" "two two" "$(text)"
ctl service update --detach --label-add by=hand site_web >/dev/null
polls 0 'has drifted.*Deployed commit'

ctl stack rollback site >/dev/null
polls 0 'suspended.*RESUME_AFTER=3'
ctl service update --detach --env-add RESUME_AFTER=3 site-git_sync >/dev/null
echo "services: {web: {build: ., volumes: ['$work:/host']}}" >"$work/site/stack.yml"
commit three 'sleep 1000'
for _ in 1 2 3; do polls 1 'host path'; done
polls 1 'not tried again'
ctl stack rm site site-git >/dev/null
ctl secret rm site-git-login >/dev/null
