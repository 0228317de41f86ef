# The examples of small-servers.md.
# shellcheck shell=bash
data=$CLUSTER_DIR/n1/data example_home=$CLUSTER_DIR/manual
fill_disk() {
  truncate --size -14M "$filler"
  on_small export busybox:latest sh -c 'while :; do head -c 500000 /dev/zero >>/file; usleep 50000; done'
  eventually 60 "the writer is killed" has_reasons export filled-disk
  ctl volume rm uploads >/dev/null
}
fill_memory() {
  on_small report --limit-memory 2G busybox:latest dd if=/dev/zero of=/dev/null bs=900M count=1
  eventually 30 "a kill below the limit" has_reasons report node-out-of-memory
}
# The node frees what earlier parts have left, so the volume may have to grow again.
is_filled() {
  local excess=$(($(df -BM --output=avail "$data" | tr -dc 0-9) - 16))
  ((excess <= 0)) || head -c ${excess}M /dev/zero >>"$filler"
  has_pressure disk
}
mkdir "$example_home"
printf 'FROM busybox:latest\nCOPY compile /\nRUN sh /compile\n' >"$example_home/Dockerfile"
echo 'dd if=/dev/zero of=/dev/null bs=700M count=1' >"$example_home/compile"
create shop_db --replicas 0 busybox:latest sleep 999
filler=$data/volumes/$(ctl volume create uploads)/_data/file
eventually 30 "disk pressure" is_filled
run_examples small-servers.md
ctl service rm shop_db export report >/dev/null
