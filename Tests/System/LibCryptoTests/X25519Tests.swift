import LibCrypto
import SwarmCore
import Testing

@Suite struct X25519Tests {
    /// Alice's keys in section 6.1 of RFC 7748.
    @Test func `the public key matches the RFC's example`() throws {
        let digits = "77076d0a7318a57d3c16c17251b26645df4c2f87ebc0992ab177fba51db92c2a".compactMap(\.hexDigitValue)
        let secret = stride(from: 0, to: 64, by: 2).map { UInt8(digits[$0] << 4 | digits[$0 + 1]) }
        let key = Hexadecimal.encode(try X25519.publicKey(of: secret))
        #expect(key == "8520f0098930a754748b7ddcb43ef75a0dbf3a0d26381af4eba4a98eaa9b4e6a")
    }

    @Test func `generated keys differ and are clamped`() throws {
        let (first, second) = (try X25519.generate(), try X25519.generate())
        #expect(first.publicKey != second.publicKey)
        #expect(first.privateKey[0] & 7 == 0 && first.privateKey[31] >> 6 == 1)
    }
}
