import ClusterSecurity
import ContainerdRuntime
import FoundationEssentials
import SwarmCore

/// What this node remembers of its place in a swarm, beside its certificates; absent while it is in none.
struct NodeRecord: Codable, Sendable, Equatable {
    /// Somebody to ask after a restart, whatever became of the others' addresses.
    struct Peer: Codable, Sendable, Hashable {
        var nodeID: String
        /// Where it serves its peers, best first.
        var addresses: [String]
        /// `host:port` of its gossip.
        var gossipAddress: String
        var isManager: Bool
        /// Where its tunnels end; nil from an earlier version.
        var dataPathAddress: String?
    }
    /// Peers kept; managers come first.
    static let peersMax = 64

    var nodeID: String
    /// `host:port` at which other nodes reach this one's manager.
    var advertiseAddress = ""
    var listenAddress = ""
    var dataPathAddress = ""
    var dataPathPort: UInt16
    /// Whether this node began the swarm: its consensus then starts with itself alone.
    var isFounder: Bool
    /// Grows when the swarm is made anew by force.
    var epoch: UInt64 = 0
    /// The log was just made this node's alone; forgotten once that is agreed.
    var isForced = false
    /// Raised with every start, so that news of this node outrank those of its former life.
    var incarnation: UInt64 = 0
    /// Keys of the gossip, newest first, sealed with this node's storage keys; base 64.
    var sealedGossipKeys: [String] = []
    /// In the clear only in memory, and in files of an earlier version.
    var peers: [Peer] = []
    /// The peers as they lie on disk, sealed with this node's storage keys; base 64.
    private(set) var sealedPeers: String?
    /// The version of the swarm's object that this node's keys were last locked or unlocked for: an older one, read
    /// before the log has caught up after a restart, must not undo that.
    var unlockVersion: UInt64?
    /// Which of the changes of the swarm's root this node has followed last.
    var rootEpoch: UInt64?
    /// What this node was told to use as the three addresses above; nil from an earlier version.
    var askedListen: AskedAddress?
    var askedAdvertise: AskedAddress?
    var askedDataPath: AskedAddress?
    /// The outside endpoints that get traffic from this node. After a restart they do not wait for their probes.
    var servingEndpoints: [String]?
    /// Roughly when a leader last had this disk as the node. It tells an old clone from the original.
    var servedUntil: Timestamp?
    /// This node's WireGuard keys and those of its peers, sealed with its storage keys; base 64. With them, a reboot
    /// needs no leader.
    var sealedMesh: String?

    static func load(from path: String) throws(SwarmError) -> NodeRecord? {
        guard FileManager.default.fileExists(atPath: path) else { return nil }
        do {
            return try JSONDecoder().decode(NodeRecord.self, from: Data(contentsOf: URL(filePath: path)))
        } catch {
            throw SwarmError(
                .internal,
                "\(path) cannot be read; restore it, or remove the directory it is in to leave the swarm",
                cause: "\(error)")
        }
    }

    /// Takes the peers out of their seal. Read from `path`.
    mutating func openPeers(with ring: KeyRing, of path: String) throws(SwarmError) {
        guard let sealed = sealedPeers else { return }
        do {
            let bytes = try ring.open(Base64.decode(Array(sealed.utf8)) ?? [])
            peers = try JSONDecoder().decode([Peer].self, from: Data(bytes))
            sealedPeers = nil
        } catch {
            throw SwarmError(
                .internal,
                "\(path): failed to decrypt the peer list with this node's storage key; restore the whole directory, "
                    + "or remove it and join again", cause: "\(error)")
        }
    }

    /// What gossip told of the others is sealed with `ring`.
    func save(to path: String, with ring: KeyRing) throws(SwarmError) {
        do {
            var kept = self
            kept.sealedPeers = Base64.string(ring.seal(Array(try JSONEncoder().encode(peers))))
            kept.peers = []
            try ProtectedFile.replace(path, with: Array(JSONEncoder().encode(Versioned(kept))))
        } catch { throw SwarmError(.internal, "\(path) cannot be written", cause: "\(error)") }
    }
}

/// Where the parts of a swarm's state lie under the data directory.
struct StatePaths: Sendable {
    var directory: String

    var record: String { directory + "/node.json" }
    var certificates: String { directory + "/certificates" }
    var log: String { directory + "/raft.db" }
    var agent: String { directory + "/agent.db" }

    var hasRecord: Bool { FileManager.default.fileExists(atPath: record) }
}

/// Directories of state, readable by root only.
enum StateDirectory {
    static func make(_ path: String) throws(SwarmError) {
        do {
            try FileManager.default.createDirectory(
                atPath: path, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        } catch { throw SwarmError(.internal, "failed to create the directory \(path)", cause: "\(error)") }
    }

    static func remove(_ path: String) throws(SwarmError) {
        defer { try? DiskSync.name(of: path) }
        // A thread that was writing a snapshot's image removes it as soon as it sees that nobody wants it: a file that
        // is gone when its turn comes ends the first attempt.
        if (try? FileManager.default.removeItem(atPath: path)) != nil { return }
        do { try FileManager.default.removeItem(atPath: path) } catch {
            throw SwarmError(.internal, "directory \(path) cannot be removed", cause: "\(error)")
        }
    }
}
