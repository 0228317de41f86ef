import Overlay
package import Reports
package import Store
package import SwarmCore
package import SwarmModel

/// The problem of `doctor --cluster` for a swarm that has not switched its public links to encryption yet.
package enum OverlayExposure {
    /// Nil if the swarm has no public link.
    package static func finding(in store: ObjectStore, dataPaths: [ObjectID: IPv4Address]) -> Finding? {
        guard EncryptionSwitch(addresses: dataPaths).hasPublicLink else { return nil }
        func names(_ ids: [ObjectID]) -> [String] { ids.map { store.name(ofNode: $0) }.sorted(by: Wording.precedes) }
        let exposed: [String] = names(dataPaths.filter { DataPath.isPublic($0.value) }.map(\.key))
        let late: [String] = names(
            store.nodes.sorted.filter { !store.isUp($0.id) || !$0.description.isOfNewestLevel }.map(\.id))
        var finding = Finding.problem(
            .routes,
            "\(Wording.list(exposed)): overlay networks still cross public links in clear text"
                + (late.isEmpty ? "" : "; down or not upgraded: \(Wording.list(late))"),
            remedy: DataPath.clearTextRemedy)
        finding.nodes = exposed
        return finding
    }
}
