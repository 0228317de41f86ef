import SwarmCore
import SwarmModel

/// Finds the dumps of a replicated database by its service. Each is saved under the volume of the member that made it.
package struct ServiceDumps: Sendable {
    /// The names of the services whose members have the same data.
    private let replicated: Set<String>

    /// `known` are the services with a `primary.*` probe. The snapshots name more, which need not be deployed.
    package init(_ all: [ResticSnapshot], known: Set<String>) {
        replicated = known.union(all.filter(\.isOfMember).compactMap(\.series?.service))
    }

    /// The service for all of whose members the snapshot stands, if any.
    package func service(of snapshot: ResticSnapshot) -> String? {
        snapshot.series.flatMap { snapshot.isDump && replicated.contains($0.service) ? $0.service : nil }
    }

    /// The volume's own snapshots, and the other members' dumps. `writers` are the services that write to it now.
    package func snapshots(for volume: String, writers: Set<String>, among all: [ResticSnapshot]) -> [ResticSnapshot] {
        let services: Set<String> = writers.union(all.filter { $0.volume == volume }.compactMap(service))
        return all.filter { $0.volume == volume || service(of: $0).map(services.contains) == true }
    }

    /// Without the dumps of all members but the one that has a service's newest. `all` are oldest first.
    package func withoutFormerMembers(_ all: [ResticSnapshot]) -> [ResticSnapshot] {
        var newest: [String: String] = [:]
        for snapshot in all {
            if let service = service(of: snapshot) { newest[service] = snapshot.volume }
        }
        return all.filter { snapshot in service(of: snapshot).map { newest[$0] == snapshot.volume } ?? true }
    }

    /// The latest of ``snapshots(for:writers:among:)``. A dump does not stand in for a copy of the member's own files.
    package static func latest(for volume: String, among pool: [ResticSnapshot]) -> ResticSnapshot? {
        pool.last { $0.volume == volume }.flatMap { $0.isDump ? nil : $0 } ?? pool.last
    }

    /// A warning, if the same service has saved a newer dump under another volume. `all` are oldest first.
    package static func newerDump(than chosen: ResticSnapshot, among all: [ResticSnapshot]) -> String? {
        let newer: ResticSnapshot? = all.reversed().prefix { $0.id != chosen.id }.first {
            $0.isDump && $0.host == chosen.host && $0.series?.service == chosen.series?.service
        }
        guard let newer, let service = newer.series?.service, newer.volume != chosen.volume else { return nil }
        return "service \(service) has a newer dump, from \(newer.time.inWholeSeconds): snapshot \(newer.id.prefix(8)) "
            + "of volume \(newer.volume ?? "")"
    }
}
