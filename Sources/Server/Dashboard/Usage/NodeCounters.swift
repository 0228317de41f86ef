package import SwarmModel

/// A node's answer to a manager that records usage. Its member names are part of the peer protocol.
package struct NodeCounters: Codable, Sendable {
    package struct Counters: Codable, Sendable {
        /// Nanoseconds in total.
        var cpu: UInt64
        /// Bytes now.
        var memory: UInt64
        /// TCP connections now.
        var open: UInt64
        /// TCP connections in total.
        var accepted: UInt64

        package init(cpu: UInt64, memory: UInt64, open: UInt64 = 0, accepted: UInt64 = 0) {
            (self.cpu, self.memory, self.open, self.accepted) = (cpu, memory, open, accepted)
        }
    }

    /// Nanoseconds on the node's monotonic clock.
    var time: Int64
    var host: Counters
    var tasks: [ObjectID: Counters]

    package init(time: Int64, host: Counters, tasks: [ObjectID: Counters]) {
        (self.time, self.host, self.tasks) = (time, host, tasks)
    }
}
