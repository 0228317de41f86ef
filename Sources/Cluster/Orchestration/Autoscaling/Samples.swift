package import SwarmCore
package import SwarmModel

/// What the leader asks one node for. The member names of this and the answer are part of the peer protocol.
package struct SampleRequest: Sendable, Equatable, Codable {
    /// Tasks whose CPU time and memory are wanted.
    package var usage: [ObjectID] = []
    /// Tasks whose connections are wanted. Counting them costs more.
    package var connections: [ObjectID] = []

    package init() {}
}

/// A node's answer. What the node could not read is absent.
package struct NodeSamples: Sendable, Equatable, Codable {
    package struct Usage: Sendable, Equatable, Codable {
        package var cpuNanoseconds: UInt64
        package var memoryBytes: UInt64

        package init(cpuNanoseconds: UInt64, memoryBytes: UInt64) {
            (self.cpuNanoseconds, self.memoryBytes) = (cpuNanoseconds, memoryBytes)
        }
    }

    /// When the usage was read, on the node's monotonic clock.
    package var nanoseconds: Int64
    package var usage: [ObjectID: Usage] = [:]
    package var connections: [ObjectID: UInt64] = [:]

    package init(at time: Instant) { nanoseconds = time.nanoseconds }
}

/// The services that are due at one moment, and what must be read for them.
package struct SamplingRound: Sendable {
    package internal(set) var services: [ObjectID] = []
    /// By node.
    package internal(set) var requests: [ObjectID: SampleRequest] = [:]
    /// By service.
    package internal(set) var queries: [ObjectID: String] = [:]
}

/// The answers to a ``SamplingRound``.
package struct RoundResults: Sendable {
    /// By node; a node that did not answer is absent.
    package var nodes: [ObjectID: NodeSamples]
    /// By the query's text.
    package var queries: [String: Result<Double, SwarmError>]

    package init(nodes: [ObjectID: NodeSamples] = [:], queries: [String: Result<Double, SwarmError>] = [:]) {
        (self.nodes, self.queries) = (nodes, queries)
    }
}

extension SwarmTask {
    /// Load may be why a task has stopped passing its readiness probe.
    var isSampled: Bool { isServing || hasLostReadiness }
}
