import APITypes
import Admission
import Store
import SwarmModel
import Testing

@testable import Edge

struct RouteReviewTests {
    private var edge: TestEdge

    init() throws { edge = try TestEdge(variables: [EdgeService.trustVariables[0] + "=192.0.2.0/24"]) }

    private mutating func problems(_ labels: [String: String] = [:], _ edit: (inout ServiceSpec) -> Void = { _ in })
        throws -> String
    {
        edge.site("shop_web", ["shop.example.com"], labels)
        var (review, spec) = (RouteReview(edge.state.store), try #require(edge.state.store.services["shop_web"]).spec)
        edit(&spec)
        return review.review(spec).problems.map(\.sentence).joined(separator: "\n")
    }

    private mutating func label(_ key: String) -> String? {
        edge.state.table.routes.values.first?.labels["traefik.http.routers." + key]
    }

    @Test(arguments: [
        ("http.routers.web.entrypoints", "https,htp", "unknown entry point htp"), ("enable", "yes", "true or false"),
        ("http.routers.web.middlewares", "login@file", "no file of routes"), ("http.routers.b.tls", "true", "no rule"),
        ("http.routers.web.rule", "Host(`a.com`,`b.com`)", "several names"),
        ("http.routers.web.rule", "Host(`https://a.com`)", "a scheme"),
        ("http.routers.web.rule", "Host(`a.com`) && Host(`b.com`)", "exclude each other"),
        ("http.routers.web.priority", "high", "no whole number"),
        ("http.middlewares.m.basicaut.users", "a", "unknown type"),
        ("http.services.web.loadbalancer.server.port", "80:80", "invalid port"),
        ("http.services.b.loadbalancer.server.port", "81", "several services"),
    ])
    mutating func `a wrong label is named`(key: String, value: String, words: String) throws {
        #expect(try problems([key: value]).contains(words))
    }

    @Test mutating func `missing labels are named, unless Traefik is switched off`() throws {
        #expect(try problems() == "")
        #expect(try problems { $0.labels?["traefik.enable"] = nil }.contains("traefik.enable=true"))
        #expect(try problems { $0.labels?["traefik.http.routers.web.rule"] = nil }.contains("no router"))
        #expect(try problems(["enable": "false"]) { $0.taskTemplate.networks = nil } == "")
        #expect(try problems { $0.labels = ["traefik.port": "80"] }.contains("Traefik 1"))
        let ports = EndpointSpec(ports: [PortConfig(targetPort: 3000, publishedPort: 80)])
        #expect(try problems { $0.endpointSpec = ports }.contains("use the target port 3000"))
    }

    @Test mutating func `a port that no router uses is not checked`() throws {
        _ = try problems { #expect(RouteLabels.ports(of: $0) == [TaskPort(80)]) }
        _ = try problems(["http.routers.web.service": "api@internal"]) { #expect(RouteLabels.ports(of: $0) == nil) }
    }

    @Test mutating func `a proxy's requests pass the route's middlewares, and never get around client certificates`()
        throws
    {
        let labels = [
            "http.routers.web.entrypoints": "websecure", "http.routers.web.middlewares": "m",
            "http.middlewares.m.compress": "true",
        ]
        #expect(try problems(labels) == "")
        #expect(label("web.entrypoints") == "https")
        #expect(label("swarmd-web-proxied.middlewares") == "m")
        #expect(try problems(["http.routers.web.tls.options": "clients@file"]).contains("port 443"))
        #expect(label("swarmd-web-proxied.rule") == nil)
    }

    @Test func `routes depend only on the edge, on other Traefiks and on services with their labels`() {
        var specs: [ServiceSpec] = ["plain", EdgeService.name, "a", "b", "c"].map { ServiceSpec(name: $0) }
        specs[2].labels = ["Traefik.enable": "true"]
        specs[3].taskTemplate.containerSpec = ContainerSpec(labels: ["traefik.enable": "true"])
        specs[4].taskTemplate.containerSpec = ContainerSpec(image: "traefik:3")
        #expect(specs.map(RouteReview.dependsOn) == [false, true, true, true, true])
    }

    @Test mutating func `a plain route needs no certificate, and an edge without plain HTTP redirects it`() throws {
        #expect(try problems(["http.routers.web.entrypoints": "web"]) == "")
        #expect(label("swarmd-web-plain.entrypoints") == "http")
        #expect(edge.due == [])
        try edge.configure { $0.servesPlainHTTP = false }
        #expect(label("swarmd-web-plain.entrypoints") == nil)
        #expect(try problems(["http.routers.web.entrypoints": "web"]).contains("--plain-http"))
    }
}
