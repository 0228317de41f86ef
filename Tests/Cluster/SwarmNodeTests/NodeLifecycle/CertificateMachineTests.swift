import SwarmCore
import SwarmNode
import Testing

@Suite struct CertificateMachineTests {
    private static let issued = Timestamp(nanoseconds: 1_800_000_000_000_000_000)
    private static let day = 86_400

    private static func certificate(lasting seconds: Int) -> CertificateSummary {
        CertificateSummary(
            role: .worker, validFrom: issued + .seconds(-day), validUntil: issued + .seconds(seconds),
            backdate: .seconds(day))
    }

    private var facts = CertificateMachine.Facts(certificate: certificate(lasting: 90 * day), rootEpoch: 5)

    /// What a new machine answers, when the wall clock is so many hours past the certificate's issue.
    private func effects(_ event: CertificateMachine.Event, hours: Int = 0) -> [CertificateMachine.Effect] {
        var machine = CertificateMachine(at: .zero, seed: 1)
        return machine.receive(event, facts, at: .zero + .seconds(2), time: Self.issued + .seconds(hours * 3600))
    }

    @Test(arguments: [3600, 90 * day])
    func `renewal falls anywhere between half and four fifths of the life`(seconds: Int) {
        var generator = SeededGenerator(seed: 7)
        let shares = (0..<2000).map { _ in
            let time = Self.certificate(lasting: seconds).renewalTime(using: &generator)
            return Double(time.seconds - Self.issued.seconds) / Double(seconds)
        }
        #expect(shares.allSatisfy { (0.5...0.8).contains($0) })
        #expect((shares.min() ?? 1) < 0.51 && (shares.max() ?? 0) > 0.79)
    }

    @Test mutating func `age, role and expiry decide whether and how to renew`() {
        #expect(effects(.check, hours: 44 * 24) == [])
        #expect(effects(.check, hours: 73 * 24) == [.renew(.askManager)])
        #expect(effects(.check, hours: 90 * 24) == [.renew(.reenrol)])
        facts.wantedRole = .manager
        #expect(effects(.check) == [.renew(.askManager)])
        facts.signingEpoch = 4
        #expect(effects(.check) == [.renew(.askManager)], "its store holds a replaced root")
        facts.signingEpoch = 5
        #expect(effects(.check) == [.renew(.signLocally)])
    }

    @Test func `a clock that is behind is reported, and one far behind also gets another certificate`() {
        #expect(effects(.check, hours: -25) == [.warnAboutClock])
        #expect(effects(.check, hours: -49) == [.warnAboutClock, .renew(.reenrol)])
        #expect(effects(.granted(facts.certificate, rootEpoch: 5), hours: -49) == [.reject])
    }

    @Test func `new roots are trusted only with a certificate from them, and old ones never`() {
        #expect(effects(.rootsAnnounced(epoch: 6, isIssuedByFirst: true)) == [.trustRoots])
        #expect(effects(.rootsAnnounced(epoch: 6, isIssuedByFirst: false)) == [.renew(.askManager)])
        #expect(effects(.rootsAnnounced(epoch: 4, isIssuedByFirst: true)) == [])
        #expect(effects(.granted(facts.certificate, rootEpoch: 4)) == [])
        #expect(effects(.granted(facts.certificate, rootEpoch: 6)) == [.install])
    }

    @Test func `failed renewals back off to about one a minute`() {
        var machine = CertificateMachine(at: .zero, seed: 1)
        let expired = Self.issued + .seconds(100 * Self.day)
        let attempts = (0..<3600).count { second in
            let now = Instant.zero + .seconds(second)
            guard !machine.receive(.check, facts, at: now, time: expired).isEmpty else { return false }
            return machine.receive(.failed, facts, at: now, time: expired).isEmpty
        }
        #expect((60...130).contains(attempts))
    }
}
