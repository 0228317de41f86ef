import SwarmCore
import Transport

/// The one declaration of a call between nodes. `Caller` says who may make it, and is what its handler learns of them.
///
/// A call may arrive more than once, so repeating it must do no harm.
struct NodeCall<Caller: PermittedCaller, Request: Sendable, Response: Sendable>: Sendable {
    /// On the wire, so it never changes. See ``NodeCalls/prefix``.
    let name: String
    /// Whether the answer may wait or be large. Such calls have limits of their own, and so delay no others.
    let isSlow: Bool
    let request: CallCoding<Request>
    let response: CallCoding<Response>

    init(_ name: String, isSlow: Bool = false, request: CallCoding<Request>, response: CallCoding<Response>) {
        self.name = name
        self.isSlow = isSlow
        self.request = request
        self.response = response
    }

    init(_ name: String) where Request: Codable, Response: Codable {
        self.init(name, request: .json, response: .json)
    }

    func encode(_ value: Request) throws(SwarmError) -> PeerCall {
        PeerCall(name: name, body: try request.encode(value))
    }

    /// Decodes and encodes away from the node's loop.
    func answer(
        _ body: [UInt8], with handler: @Sendable (Request) async throws(SwarmError) -> Response
    ) async throws(SwarmError) -> [UInt8] {
        try response.encode(await handler(request.decode(body)))
    }

    /// Calls a node without a certificate of our own. `trust` sees the other side's chain, and throws to refuse it.
    func send(
        _ value: Request, to address: String, over peers: any PeerNetwork, timeout: Duration,
        trust: @escaping @Sendable ([[UInt8]]) throws(SwarmError) -> Void
    ) async throws(SwarmError) -> Response where Caller == Anyone {
        try response.decode(await peers.callAsStranger(encode(value), address: address, timeout: timeout, trust: trust))
    }
}

/// How a request or a response becomes bytes, and back.
struct CallCoding<Value: Sendable>: Sendable {
    let encode: @Sendable (Value) throws(SwarmError) -> [UInt8]
    let decode: @Sendable ([UInt8]) throws(SwarmError) -> Value
}

extension CallCoding where Value: Codable {
    static var json: Self { json(maximumBytes: .max) }

    static func json(maximumBytes: Int) -> Self {
        Self { value throws(SwarmError) in
            try ClusterCall.encode(value)
        } decode: { bytes throws(SwarmError) in
            guard bytes.count <= maximumBytes else {
                throw SwarmError(.invalidArgument, "a call of \(bytes.count) bytes is over its limit, \(maximumBytes)")
            }
            return try ClusterCall.decode(Value.self, bytes)
        }
    }
}

extension CallCoding<[UInt8]> {
    static var bytes: Self { Self(encode: { $0 }, decode: { $0 }) }
}

extension CallCoding<Void> {
    static var empty: Self { Self(encode: { _ in [] }, decode: { _ in }) }
}
