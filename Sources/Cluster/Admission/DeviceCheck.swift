import Store
import SwarmModel

/// Finds the CDI devices that a service would get. They bring the node's files and hooks into its containers.
enum DeviceCheck {
    static func violations(of spec: ServiceSpec, in store: ObjectStore) -> [Violation] {
        var found: [Violation] = []
        if !spec.options.containerCDIDevices.isEmpty {
            found.append(Violation(.cdiDevices, "reserves GPUs or other CDI devices", "remove \([DeviceClaim].label)"))
        }
        for (kind, count) in spec.taskTemplate.reservedResources.genericCounts.sorted(by: { $0.key < $1.key })
        where count > 0 && mayBeDevices(kind, in: store) {
            found.append(
                Violation(.cdiDevices, "reserves CDI devices of the kind \(kind)", "remove the generic resource"))
        }
        return found
    }

    /// A node could offer the devices later. Only a kind that nodes have from their settings alone is known to be none.
    private static func mayBeDevices(_ kind: String, in store: ObjectStore) -> Bool {
        guard DeviceClaim.isKind(kind) else { return false }
        let offering: [Node] = store.nodes.sorted.filter { $0.description.resources.genericCounts[kind] != nil }
        return offering.isEmpty || offering.contains { $0.description.offersDevices(ofKind: kind) }
    }
}

extension AdmissionRule {
    /// Whether an exemption from the other rule includes this one. Who may have any device may have CDI's.
    func isCovered(by other: AdmissionRule) -> Bool { other == self || self == .cdiDevices && other == .devices }
}
