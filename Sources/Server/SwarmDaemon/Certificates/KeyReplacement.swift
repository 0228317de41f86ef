import ClusterSecurity
import LibCrypto
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Replaces the keys that a lost manager had, as far as the swarm can do so without breaking anything.
enum KeyReplacement {
    /// The leader's write after such a removal. It is empty if nothing is due.
    static func actions(in store: ObjectStore, at now: Timestamp) throws(SwarmError) -> [StoreAction] {
        guard var cluster = store.cluster, let lost = cluster.lostKeys, lost.issuerKey == nil else { return [] }
        // A root in its place would be signed by one that the nodes may no longer trust.
        guard cluster.rootRotation?.isRestored != true else { return [] }
        cluster.lostKeys?.issuerKey = cluster.tlsInfo.certIssuerPublicKey ?? ""
        let root = try cluster.authority().root
        let isReplaceable = CertificateAuthority.hasCreated(root) && cluster.externalAuthorities(of: root).isEmpty
        if isReplaceable { cluster.change(root: try RootChange(cluster, CAConfig(), at: now)) }
        // The tokens name the new root, so they outlast the rotation.
        cluster.joinTokens = try JoinTokens(generatedFor: cluster.believedRoots)
        if let keys = GossipKeyRotation.early(keys: cluster.gossipKeys ?? [], fresh: { GossipKeys.text(.generate()) }) {
            (cluster.gossipKeys, cluster.gossipKeysChangedAt) = (keys, now)
        }
        return [.update(.cluster(cluster))] + (isReplaceable ? FormerManagers.clearingAll(in: store) : [])
    }
}
