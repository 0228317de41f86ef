import LoadBalancer
import Overlay
import SwarmCore
import Testing

struct PolicyTablesTests {
    private let web = PolicyFixture.web
    private let prometheus = PolicyFixture.prometheus

    @Test func `a network without allow lists or quarantines gets no tables`() {
        var fixture = PolicyFixture()
        fixture.local = [2, 3]
        fixture.policy.quarantined = ["elsewhere"]
        fixture.apply()
        #expect(fixture.tables == nil)
    }

    @Test func `a quarantine alone closes one port and pins nobody`() throws {
        var fixture = PolicyFixture()
        fixture.local = [2, 3]
        fixture.policy.quarantined = ["c3"]
        let text = try fixture.replacement()
        #expect(text.contains("\"p2\"") && !text.contains("\"p3\""))
        #expect(!text.contains("pinned") && !text.contains("hook forward"))
    }

    @Test func `a quarantined port leaves every set, and returns on release`() {
        var fixture = PolicyFixture.shop()
        fixture.apply()
        fixture.policy.quarantined = ["c3"]
        let closing = (fixture.apply() ?? []).joined().split(separator: "\n")
        #expect(closing.count == 4 && closing.allSatisfy { $0.hasPrefix("delete element") && $0.contains("\"p3\"") })
        fixture.policy.quarantined = []
        let opening = (fixture.apply() ?? []).joined().split(separator: "\n")
        #expect(opening.map { $0.dropFirst("add".count) } == closing.map { $0.dropFirst("delete".count) })
    }

    @Test func `an unchanged policy needs no transaction`() {
        var fixture = PolicyFixture.shop()
        fixture.apply()
        #expect(fixture.apply() == [])
    }

    @Test func `a new source task is one element, whatever the number of tasks and rules`() {
        var fixture = PolicyFixture.shop()
        fixture.allow(list: 1, (1...1000).map { .init(web, ports: .init(.tcp, $0...$0)) })
        for number in 100..<UInt32(5000) { fixture.put(number, web) }
        fixture.apply()
        fixture.put(9, web)
        #expect(fixture.apply() == ["add element inet swarm_policy services4 { 10.0.0.9 : 2 }\n"])
        fixture.put(10, PolicyFixture.db, list: 1)
        #expect(fixture.apply() == ["add element inet swarm_policy lists4 { 10.0.0.10 : 1 }\n"])
    }

    @Test func `an address that passes to another service loses its access in both families`() {
        var fixture = PolicyFixture.shop()
        fixture.makeDualStack()
        fixture.apply()
        fixture.put(2, prometheus)
        let commands: [Substring] = [
            "delete element inet swarm_policy services4 { 10.0.0.2 }",
            "delete element inet swarm_policy services6 { fd00::2 }",
        ]
        #expect(fixture.elementChanges() == [commands])
    }

    @Test func `connections are checked again once a rule or a source has gone`() {
        var fixture = PolicyFixture.shop()
        fixture.apply()
        fixture.put(4, nil)
        #expect(fixture.apply() == [])
        fixture.put(2, nil)
        #expect(fixture.apply()?.last?.contains("forwarded ct mark \((1 << 31) + 2) accept") == true)
        fixture.allow(list: 2, [])
        let steps = fixture.apply() ?? []
        #expect(steps.map { $0.contains("admit ct mark set \((1 << 31) + 3) ") } == [false, true])
    }

    @Test func `new rules are in place before the old ones go`() {
        var fixture = PolicyFixture.shop()
        fixture.apply()
        fixture.allow(list: 2, [.init(web, ports: .init(.udp, 53...53)), .init(.stack("monitoring"))])
        let first = """
            delete element inet swarm_policy lists4 { 10.0.0.3 }
            add element inet swarm_policy full_grants { 3 . 2 }
            add element inet swarm_policy lists4 { 10.0.0.3 : 2 }
            add element inet swarm_policy port_grants { 2 . 2 . 17 . 53 }
            add element inet swarm_policy stacks4 { 10.0.0.4 : 3 }

            """
        let second: Substring = "delete element inet swarm_policy port_grants { 2 . 1 . 6 . 5432 }"
        #expect(fixture.elementChanges() == [first.split(separator: "\n"), [second]])
    }

    @Test func `a range of ports is a rule in each direction`() {
        var fixture = PolicyFixture.shop()
        fixture.apply()
        fixture.allow(list: 2, [.init(.anybody, ports: .init(.udp, 8000...8100))])
        let added = fixture.apply()?.last ?? ""
        #expect(added.contains("request_ranges meta priority 2 meta mark 1 udp dport 8000-8100 goto admit"))
        #expect(added.contains("response_ranges meta priority 2 meta mark 1 udp sport 8000-8100 goto admit"))
        fixture.allow(list: 3, [])
        let removed = fixture.apply()?.last ?? ""
        #expect(removed.contains("flush chain inet swarm_policy request_ranges") && !removed.contains("8000"))
    }

    @Test func `the tables are replaced when the network gains IPv6`() throws {
        var fixture = PolicyFixture.shop()
        #expect(!(try fixture.replacement()).contains("ip6"))
        fixture.makeDualStack()
        #expect(fixture.apply() == nil)
        #expect(try fixture.replacement().contains("\"p3\" ip6 saddr fd00::3 @th,64,128 0xfd000000"))
    }

    @Test func `only the ingress network admits addresses from outside its subnet`() throws {
        let rule = "ip saddr != 10.0.0.0/16 goto admit"
        var fixture = PolicyFixture.shop()
        #expect(!(try fixture.replacement()).contains(rule))
        (fixture.network.isIngress, fixture.network.nodeAddress) = (true, PolicyFixture.address(254))
        let text = try fixture.replacement()
        #expect(text.contains(rule) && !text.contains("ct mark"))
    }

    @Test func `names from labels never appear in the rules`() throws {
        var fixture = PolicyFixture.shop()
        let odd = PolicyIdentity.service("web", stack: "a\"; flush ruleset")
        fixture.put(2, odd)
        fixture.allow(list: 1, [.init(odd)])
        let text = try fixture.replacement()
        #expect(text.contains("10.0.0.2 : 2") && !text.contains("flush ruleset"))
    }
}
