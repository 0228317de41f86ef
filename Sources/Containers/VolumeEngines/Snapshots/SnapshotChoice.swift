package import SwarmCore
package import SwarmModel

/// Finds the snapshots that a request means. Several swarms may use one name for different data.
package struct SnapshotChoice: Sendable {
    private static let maximumListed: Int = 10

    private let snapshots: [ResticSnapshot]
    private let subject: String

    /// `snapshots` are complete, oldest first. `subject` is such as `volume data at backup target offsite`.
    package init(_ snapshots: [ResticSnapshot], of subject: String) {
        (self.snapshots, self.subject) = (snapshots, subject)
    }

    package func snapshot(beginningWith asked: String) throws(SwarmError) -> ResticSnapshot {
        let matches: [ResticSnapshot] = snapshots.filter { !asked.isEmpty && $0.id.hasPrefix(asked.lowercased()) }
        guard matches.count < 2 else {
            throw SwarmError(.invalidArgument, "several snapshots of \(subject) begin with \(asked). Give more digits")
        }
        guard let match = matches.first else {
            throw SwarmError(
                .notFound,
                "there is no snapshot \(String(asked.prefix(64)).debugDescription) of \(subject). "
                    + "'swarmctl volume backups' lists them")
        }
        return match
    }

    /// Those of the swarm whose ID begins with `asked`. Without one, it is this swarm, the one that it was restored
    /// from, or the only one. The list is not empty.
    package func snapshots(ofSwarm asked: String?, in own: Cluster?) throws(SwarmError) -> (
        snapshots: [ResticSnapshot], warnings: [String]
    ) {
        let hosts: [String] = Set(snapshots.map(\.host)).sorted()
        guard !hosts.isEmpty else { throw SwarmError(.notFound, "there is no snapshot of \(subject)") }
        let candidates: [[String]] = [
            hosts.filter { $0 == asked ?? own?.snapshotHost }, hosts.filter { $0.hasPrefix(asked ?? own?.id ?? "") },
            asked == nil ? hosts : [],
        ]
        guard let matches = candidates.first(where: { !$0.isEmpty }), matches.count == 1 else {
            throw SwarmError(
                .conflict,
                "choose the swarm whose snapshots of \(subject) you mean, with --swarm ID: \(describe(hosts))")
        }
        let others: [String] = hosts.filter { asked == nil && $0 != matches[0] }
        let warning: String =
            "using the snapshots of this swarm. For those of another swarm, give --swarm ID: \(describe(others))"
        return (snapshots.filter { $0.host == matches[0] }, others.isEmpty ? [] : [warning])
    }

    private func describe(_ hosts: [String]) -> String {
        hosts.prefix(Self.maximumListed).map { host in
            let own: [ResticSnapshot] = snapshots.filter { $0.host == host }
            return "\(host) (\(own.count), the latest from \(own.last?.time.inWholeSeconds ?? .zero))"
        }.joined(separator: ", ") + (hosts.count > Self.maximumListed ? " and others" : "")
    }
}
