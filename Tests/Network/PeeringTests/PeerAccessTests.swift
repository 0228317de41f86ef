import Peering
import SwarmCore
import SwarmModel
import Testing

@Suite struct PeerAccessTests {
    private static let web = PeerCaller(service: "shop_web", stack: "shop")
    private static let cron = PeerCaller(service: "cron")

    private func verdict(_ labels: [String: String]?, node: String = "n1") throws -> String {
        let east = try peer("east", record(linkedTo: catalog()))
        let request = ConnectRequest(service: "shop_db", port: 80, caller: Self.web)
        return refusal { try PeerAccess.check(request, from: node, of: east, labels: labels) }
    }

    @Test func `only a service that is exported to the peer is reachable`() throws {
        for value in ["east", "west, east", "*"] { #expect(try verdict(["com.swarmd.export": value]) == "") }
        let missing = try verdict(nil)
        #expect(missing.contains("not exported"))
        for value in ["west", "eastern", "true", "", "east,b@d"] {
            #expect(try verdict(["com.swarmd.export": value]) == missing)
        }
        #expect(try verdict([:]) == missing)
    }

    @Test func `a removed node and an unlisted caller are refused`() throws {
        #expect(try verdict(["com.swarmd.export": "*"], node: "n2").contains("not a known member"))
        #expect(try verdict(["com.swarmd.export": "*", AllowRule.label: "none"]).contains("allow.from"))
    }

    @Test(arguments: [
        ("*", true, true, true), ("*:80", true, true, true), ("*:81", false, false, false),
        ("*@east", true, true, true), ("*@west", false, false, false), ("*@east:70-90", true, true, true),
        ("*@east:80/udp", false, false, false), ("web@east", true, false, false),
        ("shop_web@east:80", true, false, false), ("shop/*@east", true, false, false),
        ("./*@east", true, false, false), ("other/web@east", false, false, false), ("/cron@east", false, true, false),
        ("/*@east", false, true, false), ("cron@east", false, false, false), ("web,./*,/*", false, false, false),
        ("none", false, false, false), ("web@", false, false, false),
    ])
    func `a list admits the peer's callers that it names`(list: String, web: Bool, cron: Bool, container: Bool) {
        let found = [Self.web, Self.cron, nil].map {
            PeerAccess.allows(.init(service: "shop_db", port: 80, caller: $0), from: "east", list: list, stack: "shop")
        }
        #expect(found == [web, cron, container])
    }

    @Test func `a rule for a peer admits no local caller`() {
        let request = ConnectRequest(service: "shop_db", port: 80, caller: Self.web)
        #expect(!PeerAccess.allows(request, from: nil, list: "web@east,*@east", stack: "shop"))
        #expect(PeerAccess.allows(request, from: nil, list: "web", stack: "shop"))
    }

    @Test(arguments: ["web@east:80", "*@east", "shop/*@east:1-9", "/cron@east"])
    func `a rule with a peer prints as it was written`(text: String) throws {
        #expect(try AllowRule(text).description == text)
    }

    @Test func `an error from the other side is cut down to printable text`() {
        let response = LinkResponse(SwarmError(.permissionDenied, "a\u{1b}[2J\n" + String(repeating: "b", count: 999)))
        let message = refusal { try response.get() }
        #expect(message.hasPrefix("a?[2J?b") && message.count == 400)
    }
}
