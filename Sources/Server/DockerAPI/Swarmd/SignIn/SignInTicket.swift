import LibCrypto
import SwarmCore

/// A sign-in in progress. The client holds it in encrypted form, so any manager can finish the sign-in, also after a
/// restart, and an anonymous client causes no stored state.
struct SignInTicket: Codable {
    static let secondsMax: Int64 = 15 * 60

    var expiresAt: Timestamp
    /// Set in the code flow.
    var redirectURL: String?
    /// Set in the device flow.
    var deviceCode: String?
    var state: String = random()
    var nonce: String = random()
    var verifier: String = random()

    private static func random() -> String { Base64.urlString(SecureRandom.bytes(32)) }

    /// The fields of PKCE (RFC 7636).
    var challenge: [String: String] {
        let hasher = SHA256()
        hasher.update(Array(verifier.utf8))
        return ["code_challenge": Base64.urlString(hasher.finish()), "code_challenge_method": "S256"]
    }

    func encrypted(for provider: IdentityProvider) throws -> String {
        guard let key = provider.ticketKey else { throw SwarmError(.internal, "the provider has no key: set it again") }
        let prefix: [UInt8] = SecureRandom.bytes(AES256GCM.nonceByteCount)
        let body: [UInt8] = try AES256GCM.seal(Packed.encode(self), key: key, nonce: prefix)
        return Base64.urlString(prefix + body)
    }

    static func decrypt(_ text: String, for provider: IdentityProvider, at now: Timestamp) throws(SwarmError) -> Self {
        let bytes: [UInt8] = Base64.decode(lenient: text) ?? []
        let count: Int = AES256GCM.nonceByteCount
        guard bytes.count > count + AES256GCM.tagByteCount, let key = provider.ticketKey,
            let plain = try? AES256GCM.open(bytes[count...], key: key, nonce: Array(bytes[..<count])),
            let ticket = try? Packed.decode(Self.self, from: plain)
        else { throw .signInRefused("the state belongs to no sign-in that was started here: start again") }
        guard now < ticket.expiresAt else { throw .signInRefused("it was not finished in time: start again") }
        return ticket
    }
}
