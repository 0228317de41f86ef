import LibCrypto
package import SwarmCore
package import SwarmModel

/// What the swarm stores of a token. The secret itself is stored nowhere.
package struct AccessToken: ResourcePayload, Equatable {
    package static let kind = "token"

    /// The secret's SHA-256, in base 64. A secret has 256 random bits, so it needs no salt and no slow hash.
    package var hash: String
    package var role: Role
    /// Nil if the role covers the whole swarm.
    package var stacks: [String]?
    package var expiresAt: Timestamp?
    /// By the same clock as `expiresAt`, and set with it.
    package var issuedAt: Timestamp?
    package var createdBy: String?
    /// Set if the token came from a sign-in.
    var session: Session?

    package init(_ secret: TokenSecret, role: Role, stacks: [String]? = nil, expiresAt: Timestamp? = nil) {
        (hash, self.role, self.stacks, self.expiresAt) = (Base64.string(secret.hash), role, stacks, expiresAt)
    }

    package func validate() throws(SwarmError) { try StackList.check(stacks) }
}

/// The text that a client presents: `swarmd_` and 64 hexadecimal digits.
package struct TokenSecret: Sendable {
    private static let prefix = Array("swarmd_".utf8)
    private static let randomByteCount = 32

    private let bytes: [UInt8]

    /// Returns nil for text of the wrong length or without the prefix.
    package init?(_ text: some Collection<UInt8>) {
        bytes = Array(text)
        guard bytes.count == Self.prefix.count + 2 * Self.randomByteCount, bytes.starts(with: Self.prefix) else {
            return nil
        }
    }

    /// A new random secret.
    package init() { bytes = Self.prefix + Hexadecimal.encode(SecureRandom.bytes(Self.randomByteCount)).utf8 }

    package var text: String { String(decoding: bytes, as: UTF8.self) }

    var hash: [UInt8] {
        let hasher = SHA256()
        hasher.update(bytes)
        return hasher.finish()
    }
}

/// The stacks that a token or a certificate is limited to.
enum StackList {
    static let maximum = 64

    /// An empty list is refused, because it could mean no stack or every stack.
    static func check(_ stacks: [String]?) throws(SwarmError) {
        guard let stacks else { return }
        guard (1...maximum).contains(stacks.count) else {
            throw SwarmError(.invalidArgument, "name 1 to \(maximum) stacks, or leave the list out for the whole swarm")
        }
        for stack in stacks {
            do { try NameRule.checkFile(stack) } catch {
                throw SwarmError(
                    .invalidArgument,
                    "invalid stack name \(String(stack.prefix(80)).debugDescription): use up to 64 letters, digits, "
                        + "'-', '_' and '.', and name each stack by itself")
            }
        }
    }
}
