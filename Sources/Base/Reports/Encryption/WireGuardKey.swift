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

package enum WireGuardImplementation: String, Sendable, Codable {
    case kernel
    /// The program `wireguard-go`.
    case userspace
}
