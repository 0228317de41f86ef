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
                "a node reported on tasks of other nodes, which was refused",
                metadata: ["peer.id": "\(node)", "statuses": "\(count)"])
        }
        for (node, count) in Self.increases(machine.unheard, since: &removedSenders) {
            logger.warning(
                "a node that was removed spoke as a manager, which was refused",
                metadata: ["peer.id": "\(node)", "messages": "\(count)"])
        }
        let unknown = machine.inventedMembers
        let added = unknown.filter { !unknownMembers.contains($0.id) }
        if let first = added.first {
            logger.warning(
                "gossip names nodes that were never admitted; their packets are dropped",
                metadata: [
                    "nodes": "\(added.count)", "node.id": "\(first.id)", "peer.address": "\(first.contact.address)",
                ])
        }
        unknownMembers = Set(unknown.map(\.id))
        if dropped.malformed > queries.malformed {
            logger.warning(
                "containers sent DNS packets that cannot be read",
                metadata: ["packets": "\(dropped.malformed - queries.malformed)"])
        }
        if dropped.refused > queries.refused {
            logger.warning(
                "names outside the swarm were not looked up: too many lookups were under way; are the resolvers up?",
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
