import SwarmCore

/// A WireGuard public key. As text it is base 64, as in the output of `wg`.
package struct WireGuardKey: Sendable, Hashable, Comparable, Codable, CustomStringConvertible {
    package let bytes: [UInt8]

    package init?(bytes: some Collection<UInt8>) {
        guard bytes.count == 32 else { return nil }
        self.bytes = Array(bytes)
    }

    package init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        guard let key = Base64.decode(Array(try container.decode(String.self).utf8)).flatMap({ Self(bytes: $0) }) else {
            throw DecodingError.dataCorruptedError(in: container, debugDescription: "not 32 bytes in base 64")
        }
        self = key
    }

    package func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        try container.encode(description)
    }

    package var description: String { Base64.string(bytes) }

    package static func < (left: Self, right: Self) -> Bool { left.bytes.lexicographicallyPrecedes(right.bytes) }
}

/// A WireGuard private key. Its description leaves out the secret, so that no log line can hold it.
package struct WireGuardPrivateKey: Sendable, Equatable, Codable, CustomStringConvertible {
    private let secret: WireGuardKey

    package init?(bytes: some Collection<UInt8>) {
        guard let secret = WireGuardKey(bytes: bytes) else { return nil }
        self.secret = secret
    }

    package var bytes: [UInt8] { secret.bytes }
    package var description: String { "WireGuard private key" }
}

package struct WireGuardKeyPair: Sendable, Equatable, Codable {
    package var privateKey: WireGuardPrivateKey
    package var publicKey: WireGuardKey

    package init(privateKey: WireGuardPrivateKey, publicKey: WireGuardKey) {
        (self.privateKey, self.publicKey) = (privateKey, publicKey)
    }
}
