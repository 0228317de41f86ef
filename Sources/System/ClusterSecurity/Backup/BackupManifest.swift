package import SwarmCore

/// What a backup records beside the store. It is stored as JSON, and readers ignore keys that they do not know.
package struct BackupManifest: Sendable, Equatable, Codable {
    /// Where a node was when the backup was taken.
    package struct Peer: Sendable, Equatable, Codable {
        package var nodeID: String
        /// `host:port` of its cluster port, best first.
        package var addresses: [String]
        package var gossipAddress: String
        package var dataPathAddress: String?

        package init(nodeID: String, addresses: [String], gossipAddress: String, dataPathAddress: String?) {
            (self.nodeID, self.addresses) = (nodeID, addresses)
            (self.gossipAddress, self.dataPathAddress) = (gossipAddress, dataPathAddress)
        }

        enum CodingKeys: String, CodingKey {
            case nodeID = "NodeID"
            case addresses = "Addresses"
            case gossipAddress = "GossipAddress"
            case dataPathAddress = "DataPathAddress"
        }
    }

    package var clusterID: String
    package var createdAt: Timestamp
    /// The version of the daemon that wrote the backup.
    package var release: String
    package var epoch: UInt64
    package var term: UInt64
    /// True if no leader confirmed the state, so that later writes may be missing.
    package var mayLag: Bool
    package var peers: [Peer]

    package init(
        clusterID: String, createdAt: Timestamp, release: String, epoch: UInt64, term: UInt64, mayLag: Bool,
        peers: [Peer]
    ) {
        (self.clusterID, self.createdAt, self.release) = (clusterID, createdAt, release)
        (self.epoch, self.term, self.mayLag, self.peers) = (epoch, term, mayLag, peers)
    }

    enum CodingKeys: String, CodingKey {
        case clusterID = "ClusterID"
        case createdAt = "CreatedAt"
        case release = "Release"
        case epoch = "Epoch"
        case term = "Term"
        case mayLag = "MayLag"
        case peers = "Peers"
    }
}
