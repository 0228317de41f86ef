# Shared by write-fixture.sh and the scenario released-state.sh. Source it after extensions.sh.
# shellcheck disable=SC2034,SC2154
fixtures=$root/Tests/ClusterTests/Scenarios/released-state data=$CLUSTER_DIR/n1/data
# Whether the fixture of `release` has the objects of volumes.sh and credentials.sh, of applications.sh, and of safeguards.sh.
has_volumes() { [ "${release_levels[$release]}" -ge 11 ]; }
has_applications() { [ "${release_levels[$release]}" -ge 16 ]; }
has_safeguards() { [ "${release_levels[$release]}" -ge 17 ]; }
# The dashboard makes a certificate of its own only beyond loopback, and only without the flags for TLS.
dashboard_flags="--dashboard-addr 198.18.0.11:9000"
# One self-signed certificate serves as the CA, the server's and the client's.
tls_flags() {
  local file=$credentials/alice.pem
  echo "--host tcp://127.0.0.1:2376 --tlsverify --tlscacert $file --tlscert $file --tlskey $file"
}
certificate_role() {
  cluster run 1 curl -fsS -m 30 --insecure --cert "$credentials/alice.pem" https://127.0.0.1:2376/swarmd/whoami |
    jq -r .Role
}
# start_volume_plugin VOLUME...: it ends with node 1.
start_volume_plugin() {
  on_host 1 setsid --fork python3 "$objects_dir/volume_plugin.py" "$@" >"$CLUSTER_DIR/plugin.log" 2>&1
  eventually 30 "the volume plugin" on_host 1 test -S /run/docker/plugins/mock.sock
}
# backup_content FILE
backup_content() { python3 "$objects_dir/decrypt_backup.py" "$1" "$credentials/passphrase"; }
# waits_for_node SERVICE: its sticky slot stays with node 3, although node 1 could run it.
waits_for_node() { ctl service ps --no-trunc --filter desired-state=running --format '{{.Error}}' "$1" | finds node3; }

# Everything that node 1 reports, without what a scheduled run changes.
describe_fixture() {
  {
    describe_objects 1 | jq '(.services[] | select(.Spec.Mode.ReplicatedJob))
      |= del(.Version, .UpdatedAt, .JobStatus, .UpdateStatus)'
    describe_extensions 1
    if has_volumes; then describe_volumes 1; describe_credentials 1; fi
    if has_applications; then describe_applications 1; fi
    if has_safeguards; then describe_safeguards 1; fi
    api 1 /tasks | jq '{tasks: map({ID, CreatedAt, ServiceID, Slot, Spec}) | INDEX(.ID)}'
    api 1 /networks | jq '{localNetworks: map(select(.Name == "local") | del(.Containers))}'
    api 1 '/containers/json?all=1' | jq '{containers: map(select(.Labels["com.docker.swarm.task.id"] | not)
      | {Id, Names, Command, Created, Labels}) | INDEX(.Id)}'
  } | jq -sS add
}
