# policies.md: admission, a quota, an image policy, an allow list, an egress list and a quarantine.
# shellcheck shell=bash
example_home=$(mktemp -d "$CLUSTER_DIR/examples-XXXXXX")
openssl ecparam -name prime256v1 -genkey | openssl pkey -pubout -out "$example_home/cosign.pub"
trap stop_servers EXIT
serve_in_background client socat TCP-LISTEN:25,fork,reuseaddr 'SYSTEM:echo 220 ready'
run_examples policies.md
ctl stack rm --detach=false shop >/dev/null
ctl policy image rm --stack tools >/dev/null
ctl policy rm shop tools >/dev/null
ctl policy rm --default >/dev/null
