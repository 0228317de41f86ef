import Overlay
package import Store
package import SwarmCore
import SwarmModel

/// The leader's own request to take the swarm's overlays to a step of ``LinkEncryption``.
package struct LinkEncryptionStep: ResourcePayload, Equatable {
    package static let kind = "link-encryption"
    private static let networksPerWrite = 100

    package var step: LinkEncryption
    /// Whether the swarm has a public link. A node of release 0.5 could not take part then.
    package var isUsed: Bool

    package init(_ step: LinkEncryption, isUsed: Bool) { (self.step, self.isUsed) = (step, isUsed) }

    package func validate() {}

    /// It may leave networks for the next request.
    func actions(in store: ObjectStore) throws(SwarmError) -> [StoreAction] {
        guard store.hasUpgradedNodes else { return [] }
        let behind: [Network] = store.networks.sorted.filter {
            $0.takesLinkSteps && $0.linkEncryption ?? .offered < step
        }
        var actions: [StoreAction] = behind.prefix(Self.networksPerWrite).map { stored in
            var network: Network = stored
            network.linkEncryption = step
            return .update(.network(network))
        }
        if isUsed, var use = store.featureUse {
            use.level = max(use.level, .newest)
            if let record = try store.recording(use) { actions.append(record) }
        }
        return actions
    }
}

extension ObjectStore {
    /// The earliest step that an overlay is at. A new overlay begins there.
    package var linkEncryption: LinkEncryption {
        var earliest: LinkEncryption?
        networks.forEach {
            if $0.takesLinkSteps { earliest = min(earliest ?? .required, $0.linkEncryption ?? .offered) }
        }
        return earliest ?? (hasUpgradedNodes ? .required : .offered)
    }
}

extension DesiredNetworking {
    /// Gives each overlay its step, if this node has a public link.
    mutating func setPublicLinks(of assigned: [Network]) {
        guard tunnel?.hasPublicLink == true else { return }
        for network in assigned where network.takesLinkSteps {
            networks[network.id]?.publicLinks = network.linkEncryption ?? .offered
        }
    }
}

extension Network {
    /// An encrypted network has nothing to switch.
    var takesLinkSteps: Bool { spec.isOverlay && !spec.isEncrypted }
}
