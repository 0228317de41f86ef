import SwarmCore
import SwarmModel
import Testing

struct AllowRuleTests {
    @Test func `sources, ports and protocols are parsed`() throws {
        let rules = try AllowRule.list("web:5432, monitoring/*:53/udp,/cron,./*,*:8000-8100")
        #expect(
            rules.map(\.source) == [
                .service("web", in: .own), .stack(.named("monitoring")), .service("cron", in: .unstacked), .stack(.own),
                .anybody,
            ])
        #expect(rules.map(\.ports?.range) == [5432...5432, 53...53, nil, nil, 8000...8100])
        #expect(rules.map(\.ports?.transport) == ["tcp", "udp", nil, nil, "tcp"])
        #expect(try AllowRule.list(rules.map(\.description).joined(separator: ",")) == rules)
    }

    @Test func `an absent label is open, and none is closed`() {
        #expect(ServiceOptions(labels: [:]).allowFrom == nil)
        #expect(ServiceOptions(labels: [AllowRule.label: "none"]).allowFrom == [])
        #expect(ServiceOptions(labels: [AllowRule.label: "./none"]).allowFrom?.map(\.description) == ["./none"])
    }

    @Test(arguments: [
        "", ",", "none,web", "web:", "web:0", "web:65536", "web:9-8", "web:1-2-3", "web:80/icmp", "web:80:81", ":80",
        "a/b/c", "*/web", "we b", "web*", "shop/", "10.0.0.0/8:x", "web;drop",
    ])
    func `malformed lists are refused`(text: String) {
        #expect(throws: SwarmError.self) { try AllowRule.list(text) }
    }

    @Test(arguments: [("web:80", AllowRule.maximumCount), ("web:80-90", AllowRule.maximumRanges)])
    func `rules and ranges have limits`(rule: String, limit: Int) throws {
        func list(_ count: Int) -> String { Array(repeating: rule, count: count).joined(separator: ",") }
        #expect(try AllowRule.list(list(limit)).count == limit)
        #expect(throws: SwarmError.self) { try AllowRule.list(list(limit + 1)) }
    }
}
