import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// What tests of the quorum do to a world.
extension World {
    /// The highest term of any running node.
    package var term: UInt64 { nodes.compactMap { $0.machine?.term }.max() ?? 0 }
    /// The message of the last request that failed.
    package var lastError: String? { clients.lastError?.message }
    package var hasOpenRequests: Bool { !clients.open.isEmpty }

    package func isRunning(_ node: Int) -> Bool { nodes[node].isUp }

    /// The daemons do not run for that time, and then receive everything that was sent to them.
    package mutating func stall(_ stalled: [Int], for nanoseconds: Int64) {
        note("\(stalled) stall for \(nanoseconds / 1_000_000) ms")
        for node in stalled { nodes[node].pausedUntil = now + nanoseconds }
        trouble(stalled, until: now + nanoseconds)
    }

    /// These nodes cannot reach each other until `mendLink`. They still reach all others.
    package mutating func separate(_ group: [Int]) {
        let links = group.flatMap { one in group.filter { $0 != one }.map { Network.Link(from: one, to: $0) } }
        network.cut(Set(links), as: "link")
    }

    /// Messages in one direction arrive late until `mendLink`.
    package mutating func delay(from sender: Int, to receiver: Int, by nanoseconds: Int64) {
        network.clog([Network.Link(from: sender, to: receiver)], by: nanoseconds, as: "link")
    }

    /// The daemon stops and its machine is switched off for good.
    package mutating func switchOff(_ node: Int) {
        nodes[node].hasLeft = true
        checker.leaving.insert(nodes[node].id)
        crash(node)
    }

    package mutating func demote(_ node: Int, through manager: Int) throws(Violation) {
        guard let known = checker.truth.nodes[nodes[node].id] else { return }
        var spec = known.spec
        spec.role = "worker"
        try ask(manager, .changeNode, .updateNode(id: known.id, version: known.version.index, spec))
    }
}
