import CoreMetrics
import SwarmCore
import Telemetry

/// The series of refused packets. Services come and go, so a pair without refusals makes room for others.
struct RefusalCounters {
    static let maximumPairs = 100
    static let idleLifetime: Duration = .seconds(24 * 3600)

    private let registry: PrometheusRegistry
    private var pairs: [[String]: (counter: Counter, usedAt: Instant)] = [:]

    init(registry: PrometheusRegistry = .shared) { self.registry = registry }

    mutating func add(_ packets: Int64, from source: String, to destination: String, at now: Instant) {
        let hasRoom: Bool = pairs.count < Self.maximumPairs || pairs[[source, destination]] != nil
        // No service can have this name.
        let pair: [String] = hasRoom ? [source, destination] : ["(other)", "(other)"]
        let counter = Counter(
            "swarmd_policy_refused_packets_total", help: "Packets that an allow list refused on this node.",
            labels: [("source", pair[0]), ("destination", pair[1])], registry: registry)
        counter.increment(by: packets)
        pairs[pair] = (counter, now)
    }

    mutating func removeIdle(at now: Instant) {
        for (pair, entry) in pairs where now - entry.usedAt >= Self.idleLifetime {
            entry.counter.destroy()
            pairs[pair] = nil
        }
    }
}
