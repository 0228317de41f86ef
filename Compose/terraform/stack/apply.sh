#!/bin/sh
# Deploys the stack and records its baseline. main.tf sets the variables.
set -eu
ctl() { swarmctl --tlsverify ${SWARM_CA:+--tlscacert "$SWARM_CA"} "$@"; }
set --
while IFS= read -r file; do set -- "$@" --compose-file "$file"; done <<END
$STACK_FILES
END
ctl stack deploy --build="$STACK_BUILD" --with-registry-auth="${STACK_AUTH:-true}" \
  --prune --wait --timeout "$STACK_TIMEOUT" "$@" "$STACK"
ctl stack baseline "$STACK" "$STACK_MARK"
