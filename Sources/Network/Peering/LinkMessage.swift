package import SwarmCore
package import SwarmModel

/// The first message on a connection to a node's peering port.
package enum LinkRequest: Sendable, Equatable, Codable {
    /// From a manager of a swarm that was given a token.
    case redeem(secret: String, catalog: PeerCatalog)
    /// From a peer's manager. The response has the other catalog.
    case exchange(catalog: PeerCatalog)
    /// From a peer's manager, after `peer rm`.
    case withdraw
    /// From a peer's node to a gateway. After the response, the connection carries the client's bytes.
    case connect(request: ConnectRequest)
    /// From a gateway to the node of the task that it chose, in the same swarm.
    case deliver(task: ObjectID, port: UInt16)
}

package struct LinkResponse: Sendable, Equatable, Codable {
    private static let maximumMessageLength: Int = 400

    private var catalog: PeerCatalog?
    private var errorCode: String?
    private var errorMessage: String?

    package init(catalog: PeerCatalog? = nil) { self.catalog = catalog }
    package init(_ error: SwarmError) { (errorCode, errorMessage) = (error.code.rawValue, error.message) }

    /// Throws the other side's error. Its text reaches terminals and logs, so only printable ASCII is kept.
    @discardableResult package func get() throws(SwarmError) -> PeerCatalog? {
        guard let errorCode else { return catalog }
        let bytes: [UInt8] = (errorMessage ?? "").utf8.prefix(Self.maximumMessageLength).map {
            (0x20..<0x7f).contains($0) ? $0 : UInt8(ascii: "?")
        }
        throw SwarmError(SwarmError.Code(rawValue: errorCode) ?? .unknown, String(decoding: bytes, as: UTF8.self))
    }
}
