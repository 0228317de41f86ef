import APITypes
import SwarmCore
import SwarmModel
import Testing

@testable import Edge

@Suite struct ServiceListTests {
    private var edge: TestEdge
    private var list = ServiceList(version: 100)
    private let addresses = (1...5).map { IPv4Address(UInt32($0)) }

    init() throws { edge = try TestEdge() }

    /// The labels of each server, without `traefik.http.`.
    private mutating func servers(_ backends: Backends? = nil) throws -> [[String: String]] {
        let backends = backends ?? Backends(stable: [addresses[0]])
        list.update(edge.state.table) { _ in backends }
        return try JSONValue(parsing: Array(list.document.utf8)).elements.dropFirst().map { service in
            let labels = service["Spec"]?["Labels"]?.members.filter { $0.key != "traefik.swarm.lbswarm" } ?? []
            return Dictionary(labels.map { (String($0.key.trimmingPrefix("traefik.http.")), $0.value.text ?? "") }) {
                $1
            }
        }
    }

    @Test(arguments: ["true", "false"]) mutating func `the weights give a canary its share`(usesVIP: String) throws {
        edge.site(
            "shop_web", ["a.example.com"],
            ["swarm.lbswarm": usesVIP, "http.services.web.loadBalancer.server.Weight": "7"])
        let backends = Backends(
            stable: Array(addresses[..<3]), canaries: Array(addresses[3...]), canaryShare: Share(hundredths: 1000),
            virtualIP: IPv4Address(9))
        let weights = try servers(backends).compactMap { Int($0["services.web.loadbalancer.server.weight"] ?? "") }
        #expect(weights.count == 5 && weights[3...].reduce(0, +) * 10 == weights.reduce(0, +))
    }

    @Test(arguments: ["true", "false"]) mutating func `each server has the port of its version`(usesVIP: String) throws
    {
        edge.site("shop_web", ["a.example.com"], ["swarm.lbswarm": usesVIP])
        var backends = Backends(stable: Array(addresses[..<3]), virtualIP: IPv4Address(9))
        backends.ports = [addresses[0]: [8080], addresses[1]: [80]]
        #expect(try servers(backends).map { $0["services.web.loadbalancer.server.port"] } == ["8080", "80", "80"])
    }

    @Test mutating func `services that use the same names keep their own objects`() throws {
        let login = ["http.routers.web.middlewares": "login@swarm", "http.middlewares.login.basicauth.users": "x"]
        edge.site("shop_web", ["a.example.com"], login)
        edge.site("blog_web", ["b.example.com"], login)
        edge.site("blog_api", ["c.example.com"], ["http.routers.web.middlewares": "login"])
        let all = try servers()
        #expect(all[0]["routers.web.middlewares"] == "login")
        #expect(Set(all[0].keys).isDisjoint(with: Array(all[1].keys) + all[2].keys))
        #expect(all[1]["middlewares.swarmd-login-blog_web.basicauth.users"] == "x")
        #expect(all[2]["routers.swarmd-web-blog_api.middlewares"] == "swarmd-login-blog_web")
        #expect(all[2]["services.swarmd-web-blog_web.loadbalancer.server.port"] == "80")
    }

    @Test mutating func `the version rises only with a change, and a drain waits only for a removal`() throws {
        edge.site("shop_web", ["a.example.com"])
        _ = try servers()
        edge.site("shop_web", ["a.example.com"])
        _ = try servers()
        #expect(list.version == 101)
        _ = try servers(Backends(stable: addresses))
        #expect(list.version == 102 && list.lastRemoval == 0)
        #expect(try servers(Backends()).map { $0["services.web.loadbalancer.server.weight"] } == ["0"])
        #expect(list.lastRemoval == 103)
        edge.remove("shop_web")
        #expect(try servers() == [])
        #expect(list.version == 104)
    }

    @Test mutating func `a team sees its own mistakes, and no other team's hosts`() throws {
        edge.site("blog_web", ["blog.example.com"])
        edge.site("shop_a", ["a.example.com"], ["http.routers.web].rule": "x"])
        edge.site("shop_b", ["b.example.com"], network: "other")
        edge.site("shop_c", ["c.example.com"], ["http.routers.web.entrypoints": "secure"])
        edge.site("shop_d", ["d.example.com"], ["http.routers.web.middlewares": "missing"])
        edge.site("shop_e", [], ["http.routers.web.rule": "Host('e.example.com')"])
        let rows = EdgeListing.report(edge.state, for: TestEdge.team("shop"), at: edge.now).hosts
        #expect(rows.flatMap(\.services) == ["shop_e", "shop_a", "shop_b", "shop_c", "shop_d"])
        for (row, words) in zip(rows, ["invalid rule", "cannot read", "no network", "no entry point", "not exist"]) {
            #expect(row.error?.contains(words) == true)
        }
        #expect(try servers().count == 4)
    }

    @Test(arguments: ["", "a.example.com\n", " a.example.com", "a.example.com b.example.com"])
    mutating func `a host that no request can match is reported`(host: String) {
        edge.site("shop_web", [], ["http.routers.web.rule": "Host(`\(host)`)"])
        let rows = EdgeListing.report(edge.state, for: TestEdge.team("shop"), at: edge.now).hosts
        #expect(rows.map { $0.error?.contains("in its Host: correct it") } == [true])
    }

    @Test mutating func `routers that Traefik disables or lacks are reported`() throws {
        for name in ["a", "b", "c"] { edge.site(name + "_web", [name + ".example.com"]) }
        _ = try servers()
        var status = RouterStatus()
        let disabled: JSONValue = ["name": "swarmd-web-b_web@swarm", "status": "disabled", "error": ["bad rule"]]
        status.add([["name": "https-web@swarm", "status": "enabled"], disabled], transport: "http")
        let rows = EdgeListing.report(edge.state, problems: list.problems(in: status), for: .daemon, at: edge.now).hosts
        #expect(rows[0].error == nil && rows[1].error == "b_web: Traefik refuses the router web: bad rule")
        #expect(rows[2].error?.contains("dropped the router web") == true)
    }

    @Test func `only a token is answered`() {
        let token = String(repeating: "aZ0-_", count: 8)
        #expect(EdgeDocuments.challengeResponse(to: token, thumbprint: "print") == token + ".print")
        #expect(EdgeDocuments.challengeResponse(to: token + "<b>", thumbprint: "print") == nil)
    }
}
