import EngineHTTP
import NIOHTTP1
import SwarmCore

/// The `Authorization: Bearer` headers of a request (RFC 6750).
///
/// Clients that can only send a Basic login, such as Terraform, give the token as the password of `swarmd-token`.
struct BearerHeader {
    private static let basicScheme = Array("basic ".utf8)
    private static let basicUser = Array("swarmd-token:".utf8)
    private static let scheme = Array("bearer".utf8)

    private var tokens: [ArraySlice<UInt8>] = []

    /// Returns nil if there are none. Other schemes are ignored: they may be meant for a proxy.
    init?(_ headers: HTTPHeaders) {
        for value in headers["authorization"] {
            let bytes = Array(value.utf8)
            if let password = Self.basicPassword(bytes) { tokens.append(password) }
            // `Bearer:` and `Bearer=` count too. A mistyped header must not leave its client an admin.
            guard bytes.starts(with: Self.scheme, by: { $0 | 0x20 == $1 }) else { continue }
            tokens.append(bytes.dropFirst(Self.scheme.count).drop { $0 == 0x20 || $0 == 0x09 })
        }
        if tokens.isEmpty { return nil }
    }

    private static func basicPassword(_ header: [UInt8]) -> ArraySlice<UInt8>? {
        guard header.starts(with: basicScheme, by: { $0 | 0x20 == $1 }),
            let login = Base64.decode(Array(header.dropFirst(basicScheme.count).drop { $0 == 0x20 })),
            login.starts(with: basicUser)
        else { return nil }
        return login.dropFirst(basicUser.count)
    }

    /// False for the token of another system. A damaged token of ours still counts.
    var isForSwarm: Bool { tokens.contains { $0.firstRange(of: "swarmd_".utf8) != nil } }

    func secret() throws(APIError) -> TokenSecret {
        guard tokens.dropFirst().allSatisfy({ $0 == tokens[0] }) else {
            throw APIError(.unauthorized, "the request has several different tokens: send one")
        }
        guard let secret = TokenSecret(tokens[0]) else {
            throw APIError(
                .unauthorized,
                "the token is malformed: it must be swarmd_ and 64 hexadecimal digits, as 'swarmctl token create' "
                    + "printed it")
        }
        return secret
    }
}
