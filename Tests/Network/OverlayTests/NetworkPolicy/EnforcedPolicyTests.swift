import SwarmCore
import Testing

@testable import Overlay

struct EnforcedPolicyTests {
    private let tables: PolicyTables
    private let db = PolicyFixture.address(3)

    init() throws {
        var fixture = PolicyFixture.shop()
        fixture.policy.quarantined = ["c2"]
        fixture.apply()
        tables = try #require(fixture.tables)
    }

    /// Reads the tables back after a change, from text in the layout of `nft list ruleset`.
    private func read(_ change: (inout TableContent) -> Void) -> EnforcedPolicy {
        var lines: [String] = []
        for var table in tables.contents {
            change(&table)
            lines.append("table \(table.name) {")
            for (head, type) in table.sets {
                let elements = table.elements.filter { head.hasSuffix(" " + $0.set) }.map(\.text)
                lines += ["\t\(head) {", "\t\t\(type)"]
                if !elements.isEmpty { lines.append("\t\telements = { \(elements.joined(separator: ",\n\t\t\t")) }") }
            }
            for chain in table.chains {
                lines +=
                    ["\tchain \(chain.name) {"] + ([chain.hook].compactMap(\.self) + chain.rules).map { "\t\t" + $0 }
            }
        }
        return EnforcedPolicy(listing: lines.joined(separator: "\n"), loaded: tables)
    }

    @Test func `intact tables enforce everything`() {
        let policy = read { _ in }
        #expect(policy.guarded.mapValues { $0.map(\.description) } == [db: ["shop/web:5432/tcp"]])
        #expect(
            policy.pinned == [db] && policy.quarantined == [PolicyFixture.address(2)] && policy.foreignElements == 0)
    }

    @Test func `a missing element, an added one and an emptied chain show`() {
        #expect(read { $0.elements.removeAll { $0.set == "port_grants" } }.guarded == [db: []])
        let opened = read { $0.elements.append(RuleElement(set: "open_ports", key: "\"p2\"")) }
        #expect(opened.quarantined.isEmpty && opened.foreignElements == 1)
        #expect(read { $0.chains[$0.chains.count - 1].rules = [] } == EnforcedPolicy())
    }

    @Test func `the kernel's spellings of numbers equal the written ones`() {
        #expect(RulesetListing.words("0x00000005 . 1:1170 . tcp . 80") == RulesetListing.words("5 . 70000 . 6 . 80"))
        #expect(RulesetListing.words("fd00::2 : 0:7") == ["fd00::2", ":", "7"])
    }
}
