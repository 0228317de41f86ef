import SwarmCore
import Synchronization

@testable import DockerAPI
@testable import LibCrypto

/// An identity provider in memory that signs with ES256, and the clock of the manager that calls it.
final class FakeProvider: ProviderTransport {
    struct State {
        var key = P256PrivateKey.generate()
        var isDown = false
        var now = Instant.zero
        var keyFetches = 0
        /// For every POST.
        var response: (status: UInt, body: JSONValue) = (200, [:])
        /// Added to what it publishes.
        var metadata: JSONValue = [:]
        /// Nil if it takes the client's secret in either way.
        var demandsBasic: Bool?
        var lastForm = ""
        var lastAuthorization: String?
    }

    static let issuer = "https://id.example"
    /// The time of ``InMemoryControlPlane``.
    static let seconds: Int64 = 1_800_000_000

    private let state = Mutex(State())

    @discardableResult
    func with<Value: Sendable>(_ body: (inout State) -> Value) -> Value { state.withLock { body(&$0) } }

    func advance(seconds: Int) { with { $0.now = $0.now + .seconds(seconds) } }

    /// A valid token of alice, except for the changes. Null removes a claim.
    func token(_ changes: JSONValue = [:], header: JSONValue = ["alg": "ES256", "kid": "k"]) throws -> String {
        var claims: JSONValue = ["iss": .string(Self.issuer), "aud": "swarm", "sub": "alice", "groups": ["shop"]]
        claims["exp"] = .integer(Self.seconds + 300)
        for change in changes.members { claims[change.key] = change.value == .null ? nil : change.value }
        let message: String = [header, claims].map { Base64.urlString(Array($0.compact.utf8)) }.joined(separator: ".")
        var reader = DERReader(try with { $0.key }.signature(over: Array(message.utf8)).dropFirst(2))
        var signature: [UInt8] = []
        while let number = reader.next(DER.integer) {
            signature += ([UInt8](repeating: 0, count: 32) + Array(number)).suffix(32)
        }
        return message + "." + Base64.urlString(signature)
    }

    func send(to url: String, form: String?, authorization: String?) throws(SwarmError)
        -> (status: UInt, body: JSONValue)
    {
        guard !with({ $0.isDown }) else { throw SwarmError(.unavailable, "connection refused") }
        if let form {
            with { ($0.lastForm, $0.lastAuthorization) = (form, authorization) }
            if with({ $0.demandsBasic }) == (authorization == nil) { return (401, ["error": "invalid_client"]) }
            return with { $0.response }
        }
        guard url.hasSuffix("/jwks_uri") else {
            var document: JSONValue = ["issuer": .string(Self.issuer)]
            for name in ["jwks_uri", "token_endpoint", "authorization_endpoint", "device_authorization_endpoint"] {
                document[name] = .string(Self.issuer + "/" + name)
            }
            for member in with({ $0.metadata }).members { document[member.key] = member.value }
            return (200, document)
        }
        with { $0.keyFetches += 1 }
        let point = with { $0.key }.publicKey.subjectPublicKeyInfo.suffix(64)
        let (x, y) = (Base64.urlString(Array(point.prefix(32))), Base64.urlString(Array(point.suffix(32))))
        let key: JSONValue = ["kty": "EC", "crv": "P-256", "kid": "k", "x": .string(x), "y": .string(y)]
        return (200, ["keys": [["kty": "oct", "k": "AAAA"], key]])
    }
}
