import Logging
import Membership
import SwarmCore
import SwarmModel
import SwarmNode

/// Logs the bad input that the node has refused since the last report, in one line for each sender and kind.
///
/// A peer or a container can send as much as it likes, so nothing is logged for each message.
struct RefusalReporter {
    private var statuses: [ObjectID: Int] = [:]
    private var removedSenders: [ObjectID: Int] = [:]
    private var unknownMembers: Set<ObjectID> = []
    private var queries = (malformed: 0, refused: 0)

    mutating func report(_ machine: NodeMachine, queries dropped: (malformed: Int, refused: Int), to logger: Logger) {
        for (node, count) in Self.increases(machine.refusedStatuses, since: &statuses) {
            logger.warning(
                "rejected a node's status reports for tasks of other nodes",
                metadata: ["peer.id": "\(node)", "statuses": "\(count)"])
        }
        for (node, count) in Self.increases(machine.unheard, since: &removedSenders) {
            logger.warning(
                "rejected manager messages from a removed node",
                metadata: ["peer.id": "\(node)", "messages": "\(count)"])
        }
        let unknown = machine.inventedMembers
        let added = unknown.filter { !unknownMembers.contains($0.id) }
        if let first = added.first {
            logger.warning(
                "gossip lists nodes that never joined the swarm; their packets are dropped",
                metadata: [
                    "nodes": "\(added.count)", "node.id": "\(first.id)", "peer.address": "\(first.contact.address)",
                ])
        }
        unknownMembers = Set(unknown.map(\.id))
        if dropped.malformed > queries.malformed {
            logger.warning(
                "dropped malformed DNS packets from containers",
                metadata: ["packets": "\(dropped.malformed - queries.malformed)"])
        }
        if dropped.refused > queries.refused {
            logger.warning(
                "refused external DNS queries because too many are pending; check the upstream DNS servers",
                metadata: ["queries": "\(dropped.refused - queries.refused)"])
        }
        queries = dropped
    }

    private static func increases(_ counts: [ObjectID: Int], since last: inout [ObjectID: Int]) -> [(ObjectID, Int)] {
        let before = exchange(&last, with: counts)
        return counts.sorted { $0.key < $1.key }.map { ($0.key, $0.value - before[$0.key, default: 0]) }
            .filter { $0.1 > 0 }
    }
}
