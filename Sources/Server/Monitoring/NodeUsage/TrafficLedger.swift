/// Adds up containers' traffic by service, so that a service's counters do not fall when one of its tasks ends.
struct TrafficLedger {
    private struct Seen {
        var traffic: ServiceTraffic
        var missedSamples = 0
    }

    /// A container is remembered for this many samples after its last. One that was missed once must not count twice.
    private static let maximumMissedSamples = 3

    private var seen: [String: Seen] = [:]
    private var totals: [String: ServiceTraffic] = [:]

    /// Returns the totals of `services`, and forgets all others.
    ///
    /// Containers in `adopted` are older than the daemon and count from their first sample. What they did before would
    /// look like a burst of traffic after a restart of the daemon.
    mutating func record(
        _ containers: [ContainerUsage], services: Set<String>, adopted: Set<String>
    ) -> [ServiceTraffic] {
        totals = totals.filter { services.contains($0.key) }
        for id in services { totals[id, default: ServiceTraffic(serviceID: id)].connections.open = 0 }
        seen = seen.compactMapValues {
            $0.missedSamples < Self.maximumMissedSamples
                ? Seen(traffic: $0.traffic, missedSamples: $0.missedSamples + 1) : nil
        }
        for container in containers {
            guard let service = container.serviceID, var total = totals[service] else { continue }
            var now = ServiceTraffic(serviceID: service)
            (now.receivedBytes, now.sentBytes) = (container.receivedBytes, container.sentBytes)
            now.connections = container.connections
            let first = adopted.contains(container.id) ? now : ServiceTraffic(serviceID: service)
            var last = seen[container.id]?.traffic ?? first
            Self.advance(&total.receivedBytes, &last.receivedBytes, to: now.receivedBytes)
            Self.advance(&total.sentBytes, &last.sentBytes, to: now.sentBytes)
            Self.advance(&total.connections.accepted, &last.connections.accepted, to: now.connections.accepted)
            Self.advance(&total.connections.initiated, &last.connections.initiated, to: now.connections.initiated)
            total.connections.open &+= now.connections.open
            (totals[service], seen[container.id]) = (total, Seen(traffic: last))
        }
        return totals.values.sorted { $0.serviceID < $1.serviceID }
    }

    /// A container that exits while it is read has zeros, which change nothing.
    private static func advance(_ total: inout UInt64, _ last: inout UInt64, to value: UInt64) {
        guard value > last else { return }
        total &+= value - last
        last = value
    }
}
