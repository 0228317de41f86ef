import Admission
package import SwarmCore

/// The certificates that are to be ordered now, and why others wait.
package struct OrderQueue: Sendable {
    /// Let's Encrypt's limit for an account in three hours. Other CAs say when theirs is reached.
    private static let maximumOrders: Int = 300
    /// The rest is for renewals, and for stacks that have had fewer than `fairShare`.
    private static let commonOrders: Int = 250
    private static let fairShare: Int = 10

    private struct Entry {
        var name: String
        var stack: String?
        var isRenewal: Bool
        var time: Timestamp
    }

    /// Renewals come first, and then the stacks take turns.
    package private(set) var due: [String] = []
    package private(set) var obstacles: [String: String] = [:]
    /// The certificates that are not due, unless their CA asks for an early renewal.
    package private(set) var current: [EdgeCertificate] = []
    /// The records that can be removed.
    package private(set) var obsolete: [String] = []

    package init(_ state: EdgeState, at now: Timestamp) {
        guard let settings = state.settings, state.serviceID != nil else { return }
        let wanted: Set<String> = Set(state.choice.hosts.values.compactMap(\.order))
        var orders: [String?: Int] = [:]
        for (name, record) in state.certificates {
            let stack: String? = state.owners[name]?.first ?? nil
            orders[stack, default: 0] += record.withoutDatesAhead(of: now).recentOrders(at: now)
        }
        var (entries, room): ([Entry], Int) = ([], EdgeCertificate.maximumCount - state.certificates.count)
        for name in wanted {
            let record: EdgeCertificate? = state.certificates[name]
            let time: Timestamp = record?.withoutDatesAhead(of: now).nextOrder(settings) ?? .zero
            if let record, record.isCurrent(settings, at: now) { current.append(record) }
            obstacles[name] = Self.obstacle(to: name, settings, state, isDue: time <= now)
            guard time <= now, obstacles[name] == nil else { continue }
            let stack: String? = state.owners[name]?.first ?? nil
            entries.append(Entry(name: name, stack: stack, isRenewal: record?.ordered != nil, time: time))
        }
        findObsolete(in: state, needsRoom: room <= 0, at: now)
        var total: Int = orders.values.reduce(0, +)
        let turns: [(turn: Int, entry: Entry)] = entries.sorted { ($0.time, $0.name) < ($1.time, $1.name) }.map {
            orders[$0.stack, default: 0] += 1
            return ($0.isRenewal ? 0 : orders[$0.stack] ?? 0, $0)
        }
        for (turn, entry) in turns.sorted(by: { $0.turn < $1.turn }) {
            let isNew: Bool = state.certificates[entry.name] == nil
            let limit: Int = turn > Self.fairShare ? Self.commonOrders : Self.maximumOrders
            if isNew, room <= 0 {
                obstacles[entry.name] = "the edge has \(EdgeCertificate.maximumCount) certificates: use a wildcard"
            } else if settings.directory == EdgeSettings.letsEncrypt, total >= limit {
                obstacles[entry.name] = "waiting for the CA's limit of \(Self.maximumOrders) orders in three hours"
            } else {
                due.append(entry.name)
                (total, room) = (total + 1, room - (isNew ? 1 : 0))
            }
        }
    }

    private static func obstacle(to name: String, _ settings: EdgeSettings, _ state: EdgeState, isDue: Bool) -> String?
    {
        if HostName.isWildcard(name) {
            return settings.dnsProvider.isEmpty ? "a wildcard needs `swarmctl edge enable --dns-provider`" : nil
        }
        guard isDue, settings.challenge == "http", !state.answersChallenges else { return nil }
        return "waiting for a task of the edge that serves port 80"
    }

    /// A certificate that nobody uses stays until it expires, because its stack may be deployed again.
    private mutating func findObsolete(in state: EdgeState, needsRoom: Bool, at now: Timestamp) {
        let served: Set<String> = Set(state.choice.hosts.values.compactMap { $0.pair?.fingerprint })
        let unused: [EdgeCertificate] = state.certificates.values.filter {
            state.choice.hosts[$0.host] == nil && $0.uploaded == nil && !served.contains($0.ordered?.fingerprint ?? "")
        }
        obsolete = unused.filter { $0.withoutDatesAhead(of: now).isObsolete(at: now) }.map(\.host).sorted()
        guard needsRoom, obsolete.isEmpty else { return }
        let oldest = unused.min { ($0.ordered?.notAfter ?? .zero, $0.host) < ($1.ordered?.notAfter ?? .zero, $1.host) }
        obsolete = oldest.map { [$0.host] } ?? []
    }
}
