package import SwarmCore
package import SwarmModel

/// The measured use of a node's CPU and memory, in percent. It travels on heartbeats and is never stored.
package struct NodeLoad: Sendable, Equatable, Codable {
    /// Loads are compared in steps of this size, so that noise decides nothing.
    package static let stepPercent = 10

    package var cpu: Int
    package var memory: Int

    package init(cpu: Int, memory: Int) { (self.cpu, self.memory) = (cpu, memory) }

    /// The scarcer of the two resources. A peer's numbers may be out of range.
    package var percent: Int { min(max(cpu, memory, 0), 100) }
    var step: Int { percent / Self.stepPercent }

    enum CodingKeys: String, CodingKey {
        case cpu = "c"
        case memory = "m"
    }
}

/// The latest load that each node has reported to this one.
package struct NodeLoadTable: Sendable {
    /// An older report is ignored.
    package static let lifetime: Duration = .seconds(30)

    private var reports: [ObjectID: (load: NodeLoad, time: Instant)] = [:]
    private var prunedAt = Instant.zero

    package init() {}

    package mutating func record(_ load: NodeLoad, of node: ObjectID, at now: Instant) {
        reports[node] = (load, now)
        guard now - prunedAt > Self.lifetime else { return }
        (reports, prunedAt) = (reports.filter { now - $0.value.time <= Self.lifetime }, now)
    }

    package func loads(at now: Instant) -> [ObjectID: NodeLoad] {
        reports.compactMapValues { now - $0.time <= Self.lifetime ? $0.load : nil }
    }
}
