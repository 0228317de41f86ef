# The nightly report of Compose/responses, with a small job in place of the scanner.
# shellcheck shell=bash disable=SC2154 # lib/parts.sh defines `root` and `parts`.
work=$CLUSTER_DIR/evidence
# shellcheck source=Tests/ClusterTests/Scenarios/lib/responses.sh
source "$parts/../lib/responses.sh"
# shellcheck source=Tests/ClusterTests/Scenarios/lib/volumes.sh
source "$parts/../lib/volumes.sh"
mkdir -p "$work/issuer/.well-known"
trap stop_servers EXIT

# reports PATTERN...: a new run succeeds, and its report has a line with each pattern.
reports() {
  local pattern
  succeeds service trigger --wait cis_report
  ctl service runs --logs last cis_report >"$work/report" 2>&1
  for pattern; do
    grep -qE -e "$pattern" "$work/report" || fail "the report lacks '$pattern': $(cat "$work/report")"
  done
}
change() { ctl service update --detach "$@" >/dev/null; }
date='20[0-9-]{8}T[0-9:.]+Z'

echo "a swarm without a scanner"
deploy cis-report.yml cis report
for name in proven unproven bare; do keeper $name $name --constraint node.hostname==node1; done
reports "^Security report of $date" '^PROBLEM.*proven' 'NOT READ: there is no scanner' 'gaps: Vulnerability scan$'
is "parts that name their controls" 5 "$(grep -c '^Supports ISO/IEC 27001:2022 .*PCI DSS 4.0.1 ' "$work/report")"

echo "backups, access and expiries"
# shellcheck disable=SC2016 # The task expands the variables.
create scanner_scan --mode global-job --cron-schedule '0 0 29 2 *' --restart-condition none \
  --env 'NODE={{.Node.Hostname}}' busybox:latest sh -c 'echo "$NODE: ${FINDING:-no findings}"; [ -z "$FINDING" ]'
add_target evidence "$repository"
for name in proven unproven; do succeeds volume backup --target evidence $name; done
change --backup-target evidence --backup-verify-command 'test -s /data/starts' proven
succeeds volume verify --target evidence proven
secret=$(ctl token create -q --role deployer --stack shop --expires 240h shop-ci)
ctl certificate-role set --role viewer auditor >/dev/null
issuer=http://127.0.0.1:9098
jq -n --arg url $issuer '{issuer: $url, jwks_uri: "\($url)/keys", authorization_endpoint: $url, token_endpoint: $url}' \
  >"$work/issuer/.well-known/openid-configuration"
openssl genrsa 2048 2>/dev/null | openssl rsa -noout -modulus | cut -d= -f2 | basenc -d --base16 | basenc -w0 --base64url |
  jq -R '{keys: [{kty: "RSA", kid: "1", e: "AQAB", n: rtrimstr("==")}]}' >"$work/issuer/keys"
nsenter -t "$(cat "$CLUSTER_DIR/n1/holder.pid")" -n busybox httpd -f -p 127.0.0.1:9098 -h "$work/issuer" &
background_servers+=($!)
echo "{Issuer: '$issuer', ClientID: swarm, Flows: [browser], Rules: [{Claims: {groups: platform}, Role: admin}]}" \
  >"$work/provider.yml"
echo throw-away-secret >"$work/secret"
eventually 20 "the provider" ctl auth provider set --client-secret-file "$work/secret" corp "$work/provider.yml"
reports "^  proven: backed up at $date .*; verified at $date" "^  unproven: backed up at $date .*; NOT VERIFIED$" \
  '^  bare: NOT BACKED UP; NOT VERIFIED$' 'shop-ci +deployer +shop' 'auditor +viewer' 'corp: .*platform.*admin' \
  '^  cis_report: role admin, stacks all$' "token +near .*shop-ci expires on $date" 'node-certificate +ok +.*node4' \
  'NOT READ: scanner_scan has no finished run'
if grep -qF -e "$secret" -e throw-away "$work/report"; then fail "the report has a secret"; fi

echo "a clean scan, one without a paused node, and an old one that failed"
succeeds service trigger --wait scanner_scan
reports "^Run 1 of scanner_scan ended at $date" '^  node4: no findings' 'gaps: none$'
ctl node update --availability pause node4 >/dev/null
succeeds service trigger --wait scanner_scan
ctl node update --availability active node4 >/dev/null
reports '^  node3: no findings' 'INCOMPLETE: node node4 is not in the scan' 'gaps: Vulnerability scan$'
change --env-add FINDING=CVE-2000-1 scanner_scan
refused failed ctl service trigger --wait scanner_scan
change --env-add SCAN_HOURS=0 cis_report
reports '^Run 3 of scanner_scan' 'INCOMPLETE: the scan failed' '^  node.: CVE-2000-1' OUTDATED 'gaps: Vulnerability scan$'

echo "a lesser role, and a node that does not respond"
change --env-rm FINDING scanner_scan
succeeds service trigger --wait scanner_scan
CIS_ROLE=operator deploy cis-report.yml cis report
reports 'NOT READ' 'has the role operator' 'gaps: Access$'
deploy cis-report.yml cis report
cluster stop 4 TERM >/dev/null
reports INCOMPLETE 'gaps: .*Backups, Expiry$'
cluster start 4 >/dev/null
await_healthy

echo "required checks"
create other --mount type=tmpfs,target=/scratch --mount type=bind,source=/var/run/docker.sock,target=/socket \
  busybox:latest sleep 600
refused "required check 5.32" ctl service trigger --wait cis_report
ctl service runs --logs last cis_report >"$work/report"
grep -qx '  other: role admin, stacks all' "$work/report" || fail "the report lacks a socket: $(cat "$work/report")"
change --env-add REQUIRED=5.13 cis_report
refused "required check 5.13" ctl service trigger --wait cis_report

stop_servers
ctl auth provider rm corp >/dev/null
ctl token rm shop-ci >/dev/null
ctl certificate-role rm auditor >/dev/null 2>&1
ctl service rm scanner_scan other proven unproven bare >/dev/null
ctl stack rm cis >/dev/null
for name in proven unproven bare; do eventually 30 "the removal of volume $name" ctl volume rm $name; done
ctl volume target rm evidence >/dev/null
