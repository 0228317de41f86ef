#!/usr/bin/env bash
# The template `scanner` with real Trivy: admission, builds, exceptions, the nightly scan, and a scanner that is down.
# shellcheck source=Tests/ClusterTests/Scenarios/lib/parts.sh
source "$(dirname "$0")/lib/parts.sh"
# shellcheck source=Tests/ClusterTests/Scenarios/scanner/setup.sh
source "$(dirname "$0")/scanner/setup.sh"
has_program micromamba "the scanner" || exit 0
trap 'stop_servers; finish' EXIT
# says PATTERN CMD...: CMD succeeds, and its output matches.
says() {
  local output
  output=$("${@:2}" 2>&1) || fail "${*:2}: $output"
  [[ $output =~ $1 ]] || fail "${*:2}: '$output' does not match '$1'"
}
# create_on NODE STACK NAME [FLAGS...] IMAGE
create_on() { cluster ctl "$1" service create --detach --label "com.docker.stack.namespace=$2" --name "$2_$3" "${@:4}"; }
# build NAME VERSION [CLIENT...]: an image FROM the vulnerable base, with that version of openssl.
build() {
  mkdir -p "$work/context"
  packages "$2" >"$work/context/status"
  printf 'FROM base:1\nCOPY status /var/lib/dpkg/\n' >"$work/context/Dockerfile"
  "${3:-ctl}" build -t "$1" "$work/context"
}
deploys() { deploy_scanner || fail "the deployment: $(tail -20 "$work/deploy.log"; ctl stack logs --tail 3 scanner 2>&1)"; }
# One nightly run. It sets $report.
scans() {
  ctl service trigger --wait scanner_scan >/dev/null || fail "the scan: $(ctl service runs --logs last scanner_scan 2>&1)"
  report=$(ctl service runs --logs last scanner_scan 2>&1)
}
reports() { finds -E -e "$1" <<<"$report" || fail "the report lacks '$1': $report"; }
metrics() { ctl service exec scanner_server wget -qO- http://127.0.0.1:8080/metrics; }
has_metric() { metrics | finds -E -e "$1"; }
lacks_metric() { local page; page=$(metrics) && ! finds -E -e "$1" <<<"$page"; }
finding='CVE-2026-1001 \(CRITICAL\) in openssl 3.0.1-1, fixed in 3.0.2-1'

cluster up 3 --managers 2 >/dev/null
diff -r -x stack.schema.json "$root/Compose/scanner" "$(template scanner)" ||
  fail "the template differs from its source"
prepare_scanner
import_debian 1 base:1 3.0.1-1
build shop_old 3.0.1-1 >/dev/null
deploys
! finds -i warning "$work/deploy.log" || fail "the template warns: $(cat "$work/deploy.log")"

echo "-- it starts by warning"
use_scanner warn
says "would reject it: $finding" create_on 1 shop old --constraint node.hostname==node1 shop_old
says "would reject it: $finding" build shop_old 3.0.1-1
import_debian 3 loaded:1 3.0.1-1
says "was not scanned" create_on 1 blog loaded --no-resolve-image --constraint node.role==worker loaded:1

echo "-- a vulnerable image is refused, and its fixed build admitted"
use_scanner enforce
refused "rejected it: $finding\$" create_on 1 shop other shop_old
refused "rejected it: $finding" build shop_web 3.0.1-1
refused 'No such image' ctl image inspect shop_web:latest
build shop_web 3.0.2-1 >/dev/null
fixed=$(ctl image inspect -f '{{.Id}}' shop_web)
use_newest_client
DOCKER_BUILDKIT=0 refused "$finding" build shop_web 3.0.1-1 docker
is "the tag after a refused build" "$fixed" "$(ctl image inspect -f '{{.Id}}' shop_web)"
# The other manager does not have it yet.
create_on 2 shop web --no-resolve-image "$(ctl image inspect -f '{{index .RepoDigests 0}}' shop_web)" >/dev/null
eventually 30 "the fixed build runs" runs shop_web 1
printf 'FROM busybox:latest\nENV A=1\n' >"$work/context/Dockerfile"
says 'nothing was checked' ctl build "$work/context"

echo "-- a private registry"
ctl login -u tester --password-stdin "$registry" <<<secret >/dev/null 2>&1
for version in 1 2; do
  import_debian 3 "$registry/app:$version" "3.0.$version-1"
  cluster ctl 3 image push "$registry/app:$version" >/dev/null
done
refused "$finding" create_on 1 shop private --with-registry-auth "$registry/app:1"
create_on 1 shop private --with-registry-auth "$registry/app:2" >/dev/null

echo "-- the nightly scan"
for service in shop_old blog_loaded shop_private; do eventually 30 "$service" runs "$service" 1; done
scans
reports "shop_old \(shop_old.*\): $finding"
reports "blog_loaded \(loaded:1\): $finding"
reports 'shop_web .*CVE-2026-1003 \(HIGH\) in zlib 1.2-1, no fix yet'
for node in 1 2 3; do reports "node$node: images [1-9], not scanned 0"; done
! finds CVE-2026-1002 <<<"$report" || fail "a finding below the severity is reported"
metrics >"$work/metrics"
finds -E 'scanner_finding\{in_stack="blog",in_service="blog_loaded".*package="openssl".*fixed_version="3.0.2-1"' "$work/metrics" ||
  fail "the metrics: $(cat "$work/metrics")"
promtool check metrics <"$work/metrics" &>"$work/promtool" || ! finds -v 'no help text' "$work/promtool" || fail "$(cat "$work/promtool")"
ctl service update --detach --image shop_web shop_old >/dev/null
eventually 60 "the fixed service's finding ends" lacks_metric 'scanner_finding\{.*shop_old'
has_metric 'scanner_finding\{.*blog_loaded' || fail "the other finding has ended too"

echo "-- exceptions end, and wrong ones are not deployed"
printf '\xef\xbb\xbfCVE-2026-1001 blog %s accepted\r\ncve-2026-1001 shop %s ended\r\n' \
  "$(date -u +%F -d tomorrow)" "$(date -u +%F -d yesterday)" >"$files/exceptions.txt"
deploys
create_on 1 blog excepted --with-registry-auth "$registry/app:1" >/dev/null
refused "$finding, exception ended on" create_on 1 shop excepted shop_old
scans
reports "blog_loaded .*excepted until"
reports "node3: .*findings to fix 0"
lacks_metric 'scanner_finding\{' || fail "an excepted finding is a metric"
echo 'CVE-2026-1001 shop for ever' >>"$files/exceptions.txt"
! deploy_scanner || fail "an exception without a date was deployed"
says 'exceptions.txt, line 3: it needs' ctl service logs scanner_hook
eventually 60 "the earlier rules are back" create_on 2 blog again --with-registry-auth "$registry/app:1"
cp "$root/Compose/scanner/exceptions.txt" "$files"
SEVERITY=medium deploys
refused 'CVE-2026-1002 \(MEDIUM\)' create_on 1 shop medium shop_web
import_debian 3 loaded:1 3.0.2-1
scans
reports 'blog_loaded .*not scanned: its image is gone'
has_metric 'scanner_unscanned\{.*blog_loaded' || fail "a running image that was replaced has no metric"
ctl service rm blog_loaded blog_excepted blog_again >/dev/null

echo "-- a new database, a stale one, and none"
publish_database 5 CVE-2026-1004:HIGH:openssl:3.0.3-1
deploys
is_refused() { ! create_on 1 shop newer shop_web 2>"$work/error" && finds CVE-2026-1004 "$work/error"; }
is_refused_now() { is_refused || { ctl service rm shop_newer; false; }; }
eventually 60 "a new finding for a known digest" is_refused_now
stop_servers
ctl service update --force --quiet scanner_server >/dev/null
says "the database is from $(date -u +%F -d '5 days ago')" build shop_new 3.0.3-1
scans
reports 'the database is from'
reports 'shop_web .*CVE-2026-1004'
says 'Cannot download the database' ctl service logs scanner_server

echo "-- a stopped scanner stops no service, and only an admin's deployment of it is exempt"
ctl stack rm scanner >/dev/null
is_gone() { ! ctl network inspect scanner_default; }
eventually 60 "the scanner is gone" is_gone
refused "requires a scanner's verdict" create_on 1 shop late shop_new
ctl service scale --detach shop_web=2 >/dev/null
ctl service update --force --quiet --env-add A=1 shop_web >/dev/null
is "the tasks of shop_web" 2 "$(running shop_web)"
refused "requires a scanner's verdict" as "$(ctl token create -q --role operator ci)" create_on 1 scanner fake shop_old
use_scanner warn
says "wants a scanner's verdict" create_on 1 shop late shop_new
use_scanner enforce
serve_in_background client docker-registry serve "$work/registry.yml"
eventually 30 "the registry" publish_database 0
deploys
refused "$finding" create_on 1 shop last shop_old
