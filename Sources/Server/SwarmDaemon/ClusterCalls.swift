import ClusterSecurity
import FoundationEssentials
import LibCrypto
import LogGathering
import SwarmCore
import SwarmModel
import SwarmNode
import SwarmWire
import Synchronization

/// The calls between nodes that are no feature's own.
enum ClusterCall {
    /// The roots that the cluster believes; anybody may ask, and believes only what a join token vouches for.
    static let roots = NodeCall<Anyone, Void, RootsAnswer>("ca.roots", request: .empty, response: .json)
    /// A stranger with a join token asks to become a node.
    static let enrol = NodeCall<Anyone, EnrolmentRequest, EnrolmentGrant>("ca.enrol")
    /// A node whose certificate expired asks for something to sign.
    static let challenge = NodeCall<Anyone, Void, [UInt8]>("ca.challenge", request: .empty, response: .bytes)
    static let reenrol = NodeCall<Anyone, ReenrolmentRequest, RenewalGrant>("ca.reenrol")
    /// The same node asks any other for the managers' addresses.
    static let managers = NodeCall<Anyone, ReenrolmentRequest, [String]>("ca.managers")
    /// A node asks for a certificate over a new key, in the role that the store gives it.
    static let renew = NodeCall<StoredNode, RenewalRequest, RenewalGrant>("ca.renew")
    /// A node says what it is and where: after a restart, or on another address.
    static let announce = NodeCall<StoredNode, NodeAnnouncement, Void>(
        "node.announce", request: .json, response: .empty)

    /// The leader tells a node what it is to believe, and whose certificate it is to show.
    static let followRoots = NodeCall<AnyManager, WantedRoots, Void>("ca.follow", request: .json, response: .empty)

    /// A node asks for the keys of the gossip, which change with time.
    static let gossipKeys = NodeCall<StoredNode, Void, [String]>("gossip.keys", request: .empty, response: .json)

    /// A manager asks for lines of this node's tasks, in bytes of ``LogCallCodec``; may wait for some.
    static let logs = NodeCall<AnyManager, LogAsk, LogAnswer>(
        "task.logs", isSlow: true,
        request: CallCoding(encode: LogCallCodec.encode, decode: LogCallCodec.decodeAsk),
        response: CallCoding(encode: LogCallCodec.encode, decode: LogCallCodec.decodeAnswer))

    /// The same, for the lines that match a search.
    static let searchLogs = NodeCall<AnyManager, LogAsk, LogAnswer>(
        "task.logs.search", isSlow: true,
        request: CallCoding(encode: LogSearchCodec.encode, decode: LogSearchCodec.decodeAsk),
        response: CallCoding(encode: LogSearchCodec.encode, decode: LogSearchCodec.decodeAnswer))

    static func encode(_ value: some Encodable) throws(SwarmError) -> [UInt8] {
        do { return Array(try JSONEncoder().encode(value)) } catch {
            throw SwarmError(.internal, "a call between nodes cannot be encoded", cause: "\(error)")
        }
    }

    static func bytes(ofBase64 text: String) throws(SwarmError) -> [UInt8] {
        guard let bytes = Base64.decode(Array(text.utf8)) else {
            throw SwarmError(.invalidArgument, "a call between nodes contains invalid Base64")
        }
        return bytes
    }

    static func decode<Value: Decodable>(_ type: Value.Type, _ bytes: [UInt8]) throws(SwarmError) -> Value {
        do { return try JSONDecoder().decode(type, from: Data(bytes)) } catch {
            throw SwarmError(
                .invalidArgument,
                "failed to decode a call between nodes; check that all nodes run compatible swarmd versions",
                cause: "\(error)")
        }
    }
}

struct RootsAnswer: Codable, Sendable {
    /// PEM.
    var roots: String
    /// Whether the manager has one. Nil if it cannot test a joining node's path.
    var hasPublicAddress: Bool?
}

struct EnrolmentRequest: Codable, Sendable {
    var token: String
    /// DER, base 64.
    var request: String
    var availability: String
    var description: NodeDescription
    /// `host:port` at which the node serves its peers; without a host, the one it called from counts.
    var address: String
}

/// What makes a stranger a node.
struct EnrolmentGrant: Codable, Sendable {
    var nodeID: String
    var clusterID: String
    var isManager: Bool
    /// Leaf first, PEM.
    var chain: String
    var roots: String
    var gossipKeys: [String]
    var dataPathPort: UInt16
    var epoch: UInt64
    var rootEpoch: UInt64?
    var peers: [NodeRecord.Peer]
    /// The address that the call came from, as the manager sees it.
    var seenAddress: String
}

struct RenewalRequest: Codable, Sendable {
    /// DER, base 64.
    var request: String
}

struct RenewalGrant: Codable, Sendable {
    var chain: String
    var roots: String
    /// See ``WantedRoots``.
    var rootEpoch: UInt64
}

struct ReenrolmentRequest: Codable, Sendable {
    var challenge: String
    var chain: [String]
    var request: String
    var proof: String
}

struct NodeAnnouncement: Codable, Sendable {
    var description: NodeDescription
    var address: String
}

/// The certificates that a manager showed, kept until the roots that judge them are here.
final class SeenChain: Sendable {
    private let state = Mutex<[[UInt8]]>([])

    var chain: [[UInt8]] { state.withLock { $0 } }
    func set(_ chain: [[UInt8]]) { state.withLock { $0 = chain } }
}
