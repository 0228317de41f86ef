import APITypes
import SwarmCore
import SwarmModel
import Testing

@testable import Edge

@Suite struct CertificateTests {
    private let host = "shop.example.com"
    private var edge: TestEdge

    init() throws {
        edge = try TestEdge()
        edge.site("shop_web", [host])
    }

    @Test mutating func `a certificate is renewed after two thirds of its life, and serves while that fails`() throws {
        #expect(edge.due == [host])
        try edge.order(host, as: "first")
        edge.pass(hours: 60 * 24 - 1)
        #expect(edge.due == [])
        edge.pass(hours: 1)
        #expect(edge.due == [host])
        try edge.order(host, failing: .notSent)
        #expect(edge.served == ["first"])
        #expect(EdgeListing.report(edge.state, for: .daemon, at: edge.now).hosts.map(\.error) == ["refused"])
        try edge.order(host, as: "second")
        #expect(edge.served == ["second"])
    }

    @Test mutating func `retries slow down, and nothing gives a host over five orders an hour`() throws {
        var minutes: [Int] = []
        for minute in 0..<420 {
            if minute >= 300 {
                try edge.configure { $0.email = "a\(minute)@example.com" }
                try? edge.edit(host) { try $0.requestRenewal($1.settings, at: $1.now) }
            }
            if edge.due == [host] {
                try edge.order(host, failing: .refused)
                minutes.append(minute)
            }
            edge.now = edge.now + .seconds(60)
        }
        #expect(minutes == [0, 1, 6, 26, 86, 206] + Array(300..<305) + Array(360..<365))
    }

    @Test mutating func `the CA's time to retry holds, except for another CA`() throws {
        try edge.order(host, failing: .rateLimited(until: edge.now + .hours(30)))
        edge.pass(hours: 29)
        try edge.configure { $0.email = "a@example.com" }
        #expect(edge.due == [])
        #expect(throws: SwarmError.self) { try edge.edit(host) { try $0.requestRenewal($1.settings, at: $1.now) } }
        try edge.configure { $0.directory = "https://ca.example.com/dir" }
        #expect(edge.due == [host])
    }

    @Test mutating func `leaving the staging server reissues, and trying it does not`() throws {
        try edge.configure { $0.directory = "staging" }
        try edge.order(host, as: "untrusted")
        try edge.configure { $0.directory = "letsencrypt" }
        #expect(edge.due == [host])
        #expect(edge.served == ["untrusted"])
        try edge.order(host)
        try edge.configure { $0.directory = "staging" }
        #expect(edge.due == [])
    }

    @Test mutating func `undoing a mistyped directory clears its error, and orders nothing`() throws {
        try edge.order(host)
        try edge.configure { $0.directory = EdgeSettings.letsEncrypt + "x" }
        #expect(edge.due == [host])
        try edge.order(host, failing: .notSent)
        try edge.configure { $0.directory = "letsencrypt" }
        #expect(edge.due == [])
        #expect(EdgeListing.report(edge.state, for: .daemon, at: edge.now).hosts.map(\.error) == [nil])
    }

    @Test mutating func `an imported certificate is reissued only if it is another CA's`() throws {
        try edge.edit(host) {
            $0.adopt($1.pair("staging", $0.host), from: "https://acme-staging-v02.api.letsencrypt.org/")
        }
        #expect(edge.due == [host])
        try edge.edit(host) {
            $0.adopt($1.pair("real", $0.host, days: 80), from: "https://acme-v02.api.letsencrypt.org/")
        }
        #expect(edge.due == [])
        #expect(edge.served == ["real"])
    }

    @Test mutating func `1,000 hosts get certificates within the CA's limit, and starve no other stack`() throws {
        edge.site("shop_web", (0..<1000).map { "h\($0).example.com" })
        for round in 0..<4 {
            #expect(edge.due.count == 250)
            for name in edge.due { try edge.order(name, as: name) }
            edge.site("blog_web", ["b\(round).example.com"])
            #expect(edge.due == ["b\(round).example.com"])
            edge.remove("blog_web")
            edge.pass(hours: 3)
        }
        let source = edge.state.table
        var (copy, parts) = (EdgeTable(), [Bool]())
        while case let difference = source.difference(from: copy.summary), !difference.isEmpty {
            copy.apply(difference)
            parts.append(difference.isPartial)
        }
        #expect(parts == [true, true, false])
        #expect(copy.pairs.count == 1000 && copy.pairs == source.pairs && copy.thumbprint == "print")
    }

    @Test mutating func `a wildcard serves the hosts below it, unless its order fails`() throws {
        try edge.edit("*.example.com") { record, _ in record.isKept = true }
        #expect(edge.due == [host])
        try edge.configure { $0.dnsProvider = "exec" }
        #expect(edge.due == ["*.example.com"])
        try edge.order("*.example.com", failing: .refused)
        #expect(edge.due == [host])
        try edge.order(host, as: "own")
        try edge.order("*.example.com", as: "wildcard")
        #expect(edge.served == ["wildcard"])
        let requests = CertificateRequests(edge.state, TestEdge.team("shop"))
        #expect(throws: SwarmError(.permissionDenied, "")) { try requests.renewal(of: host) }
    }

    @Test mutating func `an uploaded certificate gets a successor in its last week`() throws {
        try edge.edit(host) { $0.uploaded = $1.pair("uploaded", $0.host) }
        #expect(edge.due == [])
        edge.pass(hours: 83 * 24)
        #expect(edge.due == [host])
        #expect(edge.served == ["uploaded"])
        try edge.order(host)
        #expect(edge.served == ["new"])
    }

    @Test mutating func `a team's certificate never serves another team's host`() throws {
        edge.site("blog_web", ["blog.example.com", "*.example.com"])
        let (requests, now) = (CertificateRequests(edge.state, TestEdge.team("blog")), edge.now)
        #expect(try requests.place(of: edge.pair("a", "blog.example.com"), at: now) == "blog.example.com")
        for name in [host, "*.example.com", "free.example.org"] {
            let pair = edge.pair("a", "blog.example.com", name)
            #expect(throws: SwarmError(.permissionDenied, "")) { try requests.place(of: pair, at: now) }
        }
        try edge.edit(host) { ($0.uploaded, $0.uploaders) = ($1.pair("shop's", $0.host), ["shop"]) }
        #expect(edge.served == ["shop's"])
        let later = CertificateRequests(edge.state, TestEdge.team("blog"))
        #expect(throws: SwarmError(.notFound, "")) { try later.removals(of: host) }
        edge.remove("shop_web")
        edge.site("blog_web", [host])
        #expect(edge.served == [])
    }

    @Test mutating func `a certificate outlives its route until it expires`() throws {
        try edge.order(host)
        edge.remove("shop_web")
        edge.pass(hours: 89 * 24)
        #expect(edge.due + edge.served + OrderQueue(edge.state, at: edge.now).obsolete == [])
        edge.pass(hours: 24)
        #expect(OrderQueue(edge.state, at: edge.now).obsolete == [host])
    }

    @Test mutating func `credentials do not follow to another CA or DNS provider`() throws {
        let variables = ["LEGO_EAB_KID": "id", "LEGO_EAB_HMAC": "a-_b", "AWS_KEY": "k", "NO_PROXY": "x"]
        try edge.configure { ($0.dnsProvider, $0.environment) = ("route53", variables) }
        let before: EdgeSettings = edge.settings
        let command = LegoCommand(.four, host: host, before, account: "https://ca/1", in: "/d")
        #expect(!(command.arguments + command.environment).contains { $0.contains("a-_b") })
        try edge.configure { $0.dnsProvider = "exec" }
        #expect(edge.settings.binding?.id == "id")
        #expect(edge.settings.warnings(after: before).first?.hasPrefix("removed the variables AWS_KEY.") == true)
        try edge.configure { $0.directory = "https://ca.example.com/dir" }
        #expect(edge.settings.environment == ["NO_PROXY=x"])
    }

    @Test mutating func `an address that Let's Encrypt refuses gets a warning`() throws {
        for (email, count) in [("a@Example.ORG", 1), ("a@myexample.com", 0), ("", 0), ("root@localhost", 1)] {
            try edge.configure { $0.email = email }
            #expect(edge.settings.warnings(after: nil).count == count)
        }
        try edge.configure { $0.directory = "https://ca.example.com/dir" }
        #expect(edge.settings.warnings(after: nil).isEmpty)
    }

    @Test mutating func `only the issuing CA is asked about an early renewal`() throws {
        try edge.order(host)
        var state: EdgeState = edge.state
        #expect(OrderQueue(state, at: edge.now).current.map(\.host) == [host])
        try edge.configure { $0.directory = "staging" }
        state = edge.state
        #expect(OrderQueue(state, at: edge.now).current.isEmpty)
    }

    @Test mutating func `bad settings change nothing`() {
        let edits: [(inout EdgeSettingsRequest) -> Void] = [
            { $0.directory = "http://ca.example.com" }, { $0.directory = "https://../dir" }, { $0.email = "../a@b" },
            { $0.challenge = "dns" }, { $0.dnsProvider = "manual" }, { $0.environment = ["TOKEN": ""] },
            { $0.environment = ["LEGO_EAB_KID": "id"] },
        ]
        let before = edge.settings
        for edit in edits { #expect(throws: SwarmError.self) { try edge.configure(edit) } }
        #expect(edge.settings == before)
    }
}
