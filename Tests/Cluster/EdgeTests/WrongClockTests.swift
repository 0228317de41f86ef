import SwarmCore
import Testing

@testable import Edge

@Suite struct WrongClockTests {
    private let now = Timestamp(nanoseconds: 1_800_000_000_000_000_000)
    private let settings = EdgeSettings(accountKey: "key", thumbprint: "print")

    @Test(arguments: [0, 365])
    func `failed orders hold up the next one, unless their clock was ahead`(days: Int) {
        var record = EdgeCertificate(host: "example.com")
        for _ in 0..<9 { record.beginOrder(settings, at: now + .hours(24 * days)) }
        #expect((record.withoutDatesAhead(of: now).nextOrder(settings) <= now) == (days > 0))
    }

    @Test func `a certificate that seems expired on arrival is not ordered again at once`() {
        let pair = KeyPair(
            fingerprint: "f", chain: "", key: "", hosts: [], issuer: "", notBefore: now, notAfter: now + .hours(2160))
        var record = EdgeCertificate(host: "example.com")
        let ahead: Timestamp = now + .hours(24 * 365)
        record.beginOrder(settings, at: ahead)
        record.finishOrder(.success(pair), from: settings.directory, at: ahead)
        #expect(record.nextOrder(settings) == ahead + .hours(24))
        #expect(record.withoutDatesAhead(of: now).nextOrder(settings) == now + .hours(1440))
    }
}
