# What the node machines themselves cost, without network, disk or containers: `Scripts/bench machines`. Processor time,
# so that other work on this machine hardly counts.
#
# write      requests a second of one core that plays one or three managers, with 1 and 64 clients; objects are not encoded
# scheduler  tasks given to one of 1,000 nodes a second: at least 100,000. The variants are plain; with
#            loads, reservations and bin-packing; and with affinity rules as well.
# scale      one leader of 1,000 nodes: CPU of its steps and of its planner, and the process's peak memory with all agents' ends
# growth     the leader's CPU for starting 30,000 tasks against 3,000: at most 12 times. The small cluster has a tenth of
#            the services, of both services and nodes, or of the replicas.
#
# Fails when one of these limits is missed, or when tasks do not start.
measure_machines() {
  local simulate; simulate=$(cd "$here/.." && pwd)/.build-core/release/simulate
  (cd "$here/.." && CORE_ONLY=1 swift build -c release --scratch-path .build-core --product simulate >&2)
  local status=0
  "$simulate" bench || status=1
  "$simulate" scale || status=1
  "$simulate" growth || status=1
  return $status
}
