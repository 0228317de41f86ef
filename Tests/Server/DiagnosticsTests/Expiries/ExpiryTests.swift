import Reports
import SwarmCore
import Testing

@testable import Diagnostics

@Suite struct ExpiryTests {
    private let now = Timestamp(nanoseconds: 1_800_000_000_000_000_000)

    /// In days.
    private func term(life: Double, left: Double, _ holder: String = "") -> Expiry.Term {
        let end: Timestamp = now + .seconds(left * 86_400)
        return Expiry.Term(holder, from: end + .seconds(-life * 86_400), to: end)
    }

    private func state(_ kind: Expiry.Kind, life: Double, left: Double) -> Expiry.State? {
        Expiry(kind, "x", "it", term(life: life, left: left)).state(at: now)
    }

    @Test(arguments: Expiry.Kind.allCases)
    func `every kind is reported weeks ahead, with its remedy`(kind: Expiry.Kind) {
        let findings: [Finding] = ExpiryList([Expiry(kind, "x", "it", term(life: 365, left: 21))], at: now).findings
        #expect(findings.map(\.message) == ["it expires on 2027-02-05T08:00:00Z, in 21 days"])
        #expect(findings.map(\.remedy) == [kind.remedy(for: "x")] && findings.map(\.expiry) == [kind.rawValue])
        #expect(state(kind, life: 365, left: 21) ?? .ok >= .due && state(kind, life: 365, left: 100) == .ok)
    }

    @Test(arguments: [1.0 / 24, 1, 6, 45, 90, 3650])
    func `what is renewed on time causes no alert`(life: Double) {
        #expect(state(.nodeCertificate, life: life, left: life * 0.19) == .ok)
        #expect(state(.nodeCertificate, life: life, left: life * 0.17) == .due)
        #expect(state(.serverCertificate, life: life, left: min(life / 3, 30)) ?? .ok < .due)
        #expect(state(.serverCertificate, life: life, left: life / 1000) == .urgent)
    }

    @Test func `a certificate for some days gets a note, and one for a day gets none`() {
        #expect(state(.serverCertificate, life: 10, left: 10) == .near)
        #expect(state(.serverCertificate, life: 1, left: 0.5) == .ok)
        #expect(state(.serverCertificate, life: -1, left: -0.1) == .urgent)
    }

    @Test func `a token is never a problem, and sessions and old tokens are left out`() {
        let states = [30, 20, 0.1, -1, -8].map { state(.token, life: 30, left: $0) }
        #expect(states == [.ok, .near, .due, .near, nil])
        #expect(state(.token, life: 1, left: 0.01) == nil)
    }

    @Test func `a chain ends with its first certificate, and a bundle with its last`() throws {
        let (old, new) = (term(life: 365, left: 2, "old"), term(life: 365, left: 300, "new"))
        let chain: Expiry = try #require(.chain(.serverCertificate, "x", "it", [new, old]))
        #expect(chain.state(at: now) == .urgent && chain.subject == "the CA old in the chain of it")
        func states(_ terms: Expiry.Term...) -> [Expiry.State?] {
            Expiry.bundle(.clientCA, "x", "it", terms, at: now).map { $0.state(at: now) }
        }
        #expect(states(old) == [.urgent] && states(old, new) == [.ok, .near])
        #expect(states(old, term(life: 365, left: 300, "old")) == [.ok])
        #expect(states(term(life: 365, left: -1, "gone"), new) == [.ok])
    }

    @Test func `the lists of nodes are joined, and only admins see whose token it is`() {
        var token = Expiry(.token, "t1", "the token t1", term(life: 90, left: 10))
        token.privateName = "ci"
        let list = ExpiryList([token, Expiry(.clientCA, "/ca", "it", term(life: 90, left: 1))], at: now)
        let joined = ExpiryList(merging: [("b", list), ("a", list)])
        #expect(joined.rows.map(\.nodes) == [["a", "b"], nil])
        #expect(joined.shown(toAdmin: true).findings.map { $0.message.prefix(12) } == ["a, b: it exp", "the token ci"])
        #expect(!"\(joined.shown(toAdmin: false))".split(separator: "\"").contains("ci"))
    }

    @Test func `a long list keeps the most urgent of each kind`() {
        let tokens: [Expiry] = (1...300).map {
            Expiry(.token, "\($0)", "it", term(life: 90, left: 20 - Double($0) / 20))
        }
        let list = ExpiryList(tokens + [Expiry(.swarmRoot, "swarm", "it", term(life: 900, left: 800))], at: now)
        #expect(list.rows.count == ExpiryList.maximumRowsPerKind + 1 && list.rows.first?.name == "300")
        #expect(list.findings.count == ExpiryList.maximumFindingsPerKind)
        #expect(list.findings.last?.message.hasSuffix("(and 90 more of this kind)") == true)
    }
}
