import Peering
import SwarmCore
import Testing

@Suite struct PeerTokenTests {
    private func token(seed: UInt64 = 1) -> PeerToken {
        var generator = SeededGenerator(seed: seed)
        return PeerToken(issuer: catalog(exports: ["web"]), expiresAt: start + .seconds(60), using: &generator)
    }

    private func invited(_ digest: String, _ base: PeerRecord? = nil) throws -> PeerRecord {
        var invited = try base ?? record()
        invited.invitation = .init(digest: digest, expiresAt: start + .seconds(60))
        return invited
    }

    @Test func `a token survives its text, and names no service or node`() throws {
        let read = try PeerToken(text: token().text())
        #expect(read == token())
        #expect(read.issuer.exports.isEmpty && read.issuer.nodes.isEmpty)
        #expect(token(seed: 2).secret != read.secret)
    }

    @Test func `every shortened token is refused without being repeated`() throws {
        let text = try token().text()
        for length in 0..<text.count {
            let message = refusal { _ = try PeerToken(text: String(text.prefix(length))) }
            #expect(message.hasPrefix("invalid peer token") && !message.contains(PeerToken.prefix))
        }
        #expect(refusal { _ = try PeerToken(text: "SWMTKN-1-abc") }.contains("a join token"))
    }

    @Test func `a changed token is refused or reads as another one`() throws {
        var generator = SeededGenerator(seed: 7)
        let original = try PackedValue(token()).bytes
        for _ in 0..<2000 {
            var bytes = original
            bytes[Int.random(in: bytes.indices, using: &generator)] ^= UInt8.random(in: 1...255, using: &generator)
            guard let read = try? PeerToken(text: PeerToken.prefix + Base64.string(bytes)) else { continue }
            try read.issuer.validate()
        }
    }

    @Test func `a swarm refuses its own token and an expired one`() {
        #expect(refusal { try token().check(forCluster: "westid", at: start) } == "")
        #expect(refusal { try token().check(forCluster: "eastid", at: start) }.contains("made by this swarm"))
        #expect(refusal { try token().check(forCluster: "westid", at: start + .seconds(60)) }.contains("expired"))
    }

    @Test(arguments: ["0s", "-1h", "169h", "soon", ""]) func `a bad lifetime is refused`(text: String) {
        #expect(refusal { _ = try PeerToken.lifetime(text) }.contains("from 1s to 168h"))
    }

    @Test func `a token links one swarm, once`() throws {
        var records = ["west": try invited("d1"), "north": try invited("d2")]
        #expect(try PeerRecord.redeem("d1", by: catalog("westid"), in: &records, at: start) == "west")
        #expect(records["west"]?.activeLink?.clusterID == "westid")
        let linked = records
        for cluster in ["westid", "otherid"] {
            let message = refusal { _ = try PeerRecord.redeem("d1", by: catalog(cluster), in: &records, at: start) }
            #expect(message.contains("used already"))
        }
        #expect(records == linked)
    }

    @Test func `a refused token changes nothing`() throws {
        let before = ["west": try invited("d1", record(linkedTo: catalog("westid"))), "north": try invited("d2")]
        let cases: [(digest: String, by: PeerCatalog, at: Timestamp, message: String)] = [
            ("other", catalog("northid"), start, "unknown"),
            ("d2", catalog("northid"), start + .seconds(60), "expired"),
            ("d2", catalog("westid"), start, "under another name"),
            ("d1", catalog("northid"), start, "different peer"),
            ("d2", catalog("northid", exports: ["a.b"]), start, "invalid name"),
        ]
        for item in cases {
            var records = before
            let message = refusal { _ = try PeerRecord.redeem(item.digest, by: item.by, in: &records, at: item.at) }
            #expect(message.contains(item.message) && records == before)
        }
    }

    @Test func `a new token restores a withdrawn link`() throws {
        var withdrawn = try record(linkedTo: catalog("westid", exports: ["web"]))
        withdrawn.link?.withdraw()
        let message = refusal { try withdrawn.link?.follow(catalog("westid")) }
        #expect(message.contains("not linked"))
        #expect(withdrawn.activeLink == nil)
        var records = ["west": try invited("d1", withdrawn)]
        _ = try PeerRecord.redeem("d1", by: catalog("westid", exports: ["web"]), in: &records, at: start)
        #expect(records["west"]?.activeLink?.imports.map(\.name) == ["web"])
    }

    @Test func `peers get different blocks, up to the limit`() throws {
        var (generator, records) = (SeededGenerator(seed: 3), [PeerRecord]())
        for _ in 0..<PeerRecord.maximumCount { records.append(try PeerRecord(beside: records, using: &generator)) }
        #expect(Set(records.map(\.block)).count == PeerRecord.maximumCount)
        #expect(refusal { _ = try PeerRecord(beside: records, using: &generator) }.contains("at most 32"))
    }

    @Test(arguments: [
        "", ":1", "a:0", "a:65536", "a:1:2", "0.0.0.0", "169.254.1.1", "224.0.0.1", "a b", "12345", "a..b",
    ])
    func `a bad gateway address is refused`(text: String) { #expect(GatewayAddress(text) == nil) }
}
