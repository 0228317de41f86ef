package import Reports
package import Store
package import SwarmCore
package import SwarmModel

/// Whether overlay traffic crosses public links in clear text.
package enum OverlayExposure {
    /// From a manager's store.
    package static func overlays(in store: ObjectStore) -> DataPath.Overlays {
        let clear: [Network] = store.networks.sorted.filter(isClear)
        guard !clear.isEmpty else { return .allEncrypted }
        guard store.nodes.count > 1 else { return .clearOnOnlyNode }
        let spans: Bool =
            clear.contains { $0.spec.ingress == true } || clear.contains { store.liveNodes(onNetwork: $0.id).count > 1 }
        return spans ? .clearBetweenNodes : .clearWithinNode
    }

    /// From a worker's networks, which are nil until its first assignment. `ingress` is not encrypted by default.
    package static func overlays(assigned networks: [Network]?) -> DataPath.Overlays {
        networks?.contains(where: isClear) == false ? .allEncrypted : .clearBetweenNodes
    }

    /// The note of `doctor --cluster`.
    package static func finding(in store: ObjectStore, dataPaths: [ObjectID: IPv4Address]) -> Finding? {
        let names: [String] = dataPaths.filter { store.isUp($0.key) && DataPath.isPublic($0.value) }
            .map { store.name(ofNode: $0.key) }.sorted(by: Wording.precedes)
        guard !names.isEmpty, overlays(in: store) == .clearBetweenNodes else { return nil }
        var finding = Finding.note(
            .routes, "\(Wording.list(names)): overlay networks cross the public link in clear text",
            remedy: "run `swarmctl doctor` there to see a private address, or " + DataPath.encryptionRemedy)
        finding.nodes = names
        return finding
    }

    private static func isClear(_ network: Network) -> Bool { network.spec.isOverlay && !network.spec.isEncrypted }
}
