# The examples of deployments.md.
# shellcheck shell=bash
run_examples deployments.md

echo "-- a canary's measured share, and its abort"
pages() { cluster run 1 curl -s 'http://127.0.0.1:8080/?[1-100]' | sort -u | xargs; }
has_pages() { [ "$(pages)" = "$1" ]; }
ctl service update --quiet --canary-steps 25%:manual --env-add VERSION=4 shop_web &>/dev/null
eventually 20 "both versions" has_pages "version 2 version 4"
ctl service inspect --pretty shop_web | finds 'Measured:.*% of new connections' || fail "no measured share"
ctl service rollback --quiet shop_web >/dev/null
eventually 20 "the stable version" has_pages "version 2"
ctl stack rm --wait shop >/dev/null
