# The examples of small-servers.md.
# shellcheck shell=bash
data=$CLUSTER_DIR/n1/data
# The node frees what earlier parts have left, so the volume may have to grow again.
is_filled() {
  local excess=$(($(df -BM --output=avail "$data" | tr -dc 0-9) - 16))
  ((excess <= 0)) || head -c ${excess}M /dev/zero >>"$filler"
  has_pressure disk
}
create shop_db --replicas 0 busybox:latest sleep 999
filler=$data/volumes/$(ctl volume create uploads)/_data/file
eventually 30 "disk pressure" is_filled
run_examples small-servers.md
says 'the node is under disk pressure' ctl explain node1
ctl volume rm uploads >/dev/null
ctl service rm shop_db >/dev/null
eventually 60 "the end of the pressure" has_pressure ""
