# shellcheck shell=bash disable=SC2154
# In Chromium, by keyboard, a limited deployer deploys, backs up, changes, rolls back and restores PostgreSQL.
command -v chromedriver >/dev/null || fail "chromedriver is missing: run Scripts/install-dependencies"
ctl image inspect postgres:debian &>/dev/null || "$root/Scripts/trials.d/database-image" "$(cluster sock 1)"
add_target local "$repository"
printf 'zwölf\r\nold\r\n' | ctl config create --label com.docker.stack.namespace=ledger ledger_motd - >/dev/null
for node in node2 node3; do availability pause $node; done
PYTHONPATH=$root/Scripts/bench.d:$parts/../observe.d/browser cluster client python3 -B -u "$parts/browser/journey.py"
for node in node2 node3; do availability active $node; done
# The volume's data needs the password, which no file brings back.
ctl secret rm ledger_password >/dev/null
is "what the stack left" "" "$({ ctl secret ls; ctl config ls; } | grep ledger || true)"
remove_volume ledger_data
