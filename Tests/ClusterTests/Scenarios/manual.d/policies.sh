# policies.md: admission, a quota, an image policy, an allow list, an egress list and a quarantine.
# shellcheck shell=bash
example_home=$(mktemp -d "$CLUSTER_DIR/examples-XXXXXX")
openssl ecparam -name prime256v1 -genkey | openssl pkey -pubout -out "$example_home/cosign.pub"
trap stop_servers EXIT
serve_in_background client socat TCP-LISTEN:25,fork,reuseaddr 'SYSTEM:echo 220 ready'
run_examples policies.md

echo "-- what the page says without an example"
refused "allows only images from registry.example.com/team" ctl stack deploy -c "$example_home/tools.yml" tools
ctl policy ls | finds -E '^shop +baseline +enforce .* 192MiB / 256MiB' || fail "the quota's use: $(ctl policy ls)"
gets_mail() { ctl service exec shop_mailer nc 198.18.0.200 25 | finds "220 ready"; }
eventually 30 "the egress list allows the mail server" gets_mail
refused "Connection refused" ctl service exec shop_mailer nc 198.18.0.11 9323
is_explained() { ctl explain shop_mailer | finds "connections to 1 outside destination were refused"; }
eventually 30 "explain names the refusal" is_explained
ctl stack rm --detach=false shop >/dev/null
ctl policy image rm --stack tools >/dev/null
ctl policy rm shop tools >/dev/null
ctl policy rm --default >/dev/null
