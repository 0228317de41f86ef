import SwarmCore

/// The time for which one set of labels was firing, by the sender's clock.
struct Firing: Sendable, Equatable, Codable {
    /// Replicas of Prometheus see a firing start up to one evaluation interval apart. This is its default.
    private static let tolerance: Duration = .seconds(60)

    /// Their digest.
    let labels: UInt64
    let start: Timestamp
    /// Nil until a resolution is reported, which may never happen.
    var end: Timestamp?

    /// Whether both are reports of one firing.
    func matches(_ other: Firing) -> Bool {
        guard labels == other.labels else { return false }
        guard start != other.start else { return true }
        let (earlier, later) = start < other.start ? (self, other) : (other, self)
        return later.start < earlier.end ?? earlier.start + Self.tolerance
    }

    /// Short, because a job stores many.
    enum CodingKeys: String, CodingKey { case labels = "l", start = "s", end = "e" }
}

/// The firings that have had their run. They outlast the runs, since Alertmanager repeats a firing until it ends.
struct FiringHistory: Sendable, Equatable, Codable {
    static let capacity = 2 * Alert.maximumPerNotification

    /// The first is the next to be dropped.
    private var firings: [Firing] = []

    /// Records another report of a known firing. Returns false if the firing is unknown.
    mutating func update(with report: Firing) -> Bool {
        guard let index = firings.firstIndex(where: report.matches) else { return false }
        firings[index].end = firings[index].end ?? report.end
        // The newer half stays in place, so most repeats need no write.
        if index < firings.count - Self.capacity / 2 { firings.append(firings.remove(at: index)) }
        return true
    }

    mutating func add(_ firing: Firing) {
        firings.append(firing)
        if firings.count > Self.capacity { firings.removeFirst() }
    }

    enum CodingKeys: String, CodingKey { case firings = "Firings" }
}
