import Logging
import Membership
import Overlay
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// The leader's part in switching a swarm's public links from clear text to encryption.
@NodeLoop
final class LinkSwitcher {
    private let node: NodeParts
    private let keys: OverlayKeyServer
    private var isWriting = false

    init(_ node: NodeParts, _ keys: OverlayKeyServer) { (self.node, self.keys) = (node, keys) }

    func tick() {
        guard !isWriting, node.driver.isLeader, node.context.ports.encryptor != nil,
            let step = nextStep(in: node.driver.store)
        else { return }
        isWriting = true
        Task {
            defer { isWriting = false }
            // The next tick tries again.
            guard (try? await node.view.write(LeaderCommand.encryptLinks(step).request())) != nil, step.isUsed else {
                return
            }
            node.context.logger.info("encrypting overlays on public links", metadata: ["step": "\(step.step.rawValue)"])
        }
    }

    private func nextStep(in store: ObjectStore) -> LinkEncryptionStep? {
        let current: LinkEncryption = store.linkEncryption
        let isRecorded: Bool = store.featureLevelInUse >= .newest
        guard store.featureUse != nil, current != .required || !isRecorded, store.hasUpgradedNodes else { return nil }
        let rule = EncryptionSwitch(addresses: node.driver.dataPaths(in: store))
        guard current != .required else { return rule.hasPublicLink ? LinkEncryptionStep(current, isUsed: true) : nil }
        return rule.step(after: current, reports: keys.currentReports).map {
            LinkEncryptionStep($0, isUsed: rule.hasPublicLink)
        }
    }
}

extension NodeDriver {
    /// The address at which each node receives VXLAN, as far as this node knows.
    func dataPaths(in store: ObjectStore) -> [ObjectID: IPv4Address] {
        guard let gossip = machine?.gossip, let record = session?.record else { return [:] }
        let former: [ObjectID: IPv4Address] = record.peerDataPaths
        var found: [ObjectID: IPv4Address] = [:]
        store.nodes.forEach { node in
            let said: String? =
                node.id == record.nodeID
                ? record.dataPathAddress : gossip.member(node.id)?.contact.metadata.dataPathAddress
            found[node.id] = said.flatMap { IPv4Address($0) } ?? former[node.id] ?? IPv4Address(node.status.addr ?? "")
        }
        return found
    }
}
