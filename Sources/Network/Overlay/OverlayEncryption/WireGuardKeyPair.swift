package import Reports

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
