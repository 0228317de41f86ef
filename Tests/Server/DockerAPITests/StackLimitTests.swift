import Admission
import EngineHTTP
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@testable import DockerAPI

@Suite struct StackLimitTests {
    private let api = TwoStacks.api(.admin, stacks: ["ours"])

    private static func path(_ route: Router.Declaration, _ name: String) -> String {
        route.pattern.replacing(/\{[^}]*\}/, with: name) + "?all=1&verbose=1&stdout=1&stream=0&one-shot=1&path=/&to=1"
    }

    private static func filter(_ key: String, _ value: String) -> String { #"filters={"\#(key)":["\#(value)"]}"# }

    @Test func `every route that does not declare a stack scope refuses a limited admin`() async {
        let refused = api.router.declarations.filter { $0.stacks == .refused }
        #expect(refused.contains { $0.pattern == "/containers/create" })
        #expect(refused.contains { $0.pattern == "/volumes/create" })
        for route in refused {
            let (status, body) = await api.call(route.method, Self.path(route, "x"))
            #expect(status == 403 && body.contains(#"needs the right \"all stacks\""#), "\(route.pattern)")
        }
        #expect(api.node.principals.isEmpty)
    }

    @Test func `every route answers for another stack's object as for one that does not exist`() async {
        for route in api.router.declarations where route.stacks == .filtered && route.pattern.contains("{") {
            for name in TwoStacks.references(to: "theirs") + ["theirs_standalone"] {
                let foreign = await api.call(route.method, Self.path(route, name))
                let absent = await api.call(route.method, Self.path(route, name.replacing("theirs", with: "nobody")))
                #expect(foreign.status == absent.status && foreign.status >= 400, "\(route.pattern) \(name)")
                #expect(foreign.body == absent.body.replacing("nobody", with: "theirs"), "\(route.pattern) \(name)")
            }
        }
        #expect(api.node.principals.isEmpty)
    }

    @Test func `no answer mentions another stack`() async {
        for route in api.router.declarations where route.method == .GET && route.stacks != .refused {
            for name in route.pattern.contains("{") ? TwoStacks.references(to: "ours") : [""] {
                let body = await api.call(.GET, Self.path(route, name)).body
                #expect(!body.contains("theirs"), "\(route.pattern) \(name)")
            }
        }
    }

    @Test(arguments: [
        "/services", "/tasks", "/networks", "/secrets", "/configs", "/containers/json", "/images/json", "/volumes",
        "/system/df", "/networks/ours_network", "/networks/ours_network?verbose=1",
    ])
    func `a list has the caller's objects, and all of them for a caller without a limit`(path: String) async {
        let limited = await api.call(.GET, path).body
        #expect(limited.contains("ours") && !limited.contains("theirs"))
        #expect(await TwoStacks.api(.viewer).call(.GET, path).body.contains("theirs"))
        #expect(await !TwoStacks.api(.viewer, stacks: []).call(.GET, path).body.contains("id-ours"))
    }

    @Test(arguments: ["/services/id", "/tasks/id", "/networks/id", "/secrets/id", "/containers/id/json"])
    func `another stack's ID does not make a prefix ambiguous`(path: String) async {
        #expect(await api.call(.GET, path).status == 200)
        #expect(await TwoStacks.api(.admin).call(.GET, path).status >= 400)
    }

    @Test func `filters do not reach another stack`() async {
        for (path, key, value) in [
            ("/tasks", "service", "theirs_service"), ("/containers/json", "before", "theirs_container"),
            ("/images/json", "since", "theirs_image:1"),
        ] {
            #expect(await api.call(.GET, "\(path)?\(Self.filter(key, value))").status == 404, "\(path)")
        }
        for path in ["/services", "/tasks", "/configs"] {
            let query = Self.filter("label", "\(StackLabel.namespace)=theirs")
            #expect(await api.call(.GET, "\(path)?\(query)").body == "[]\n")
        }
        #expect(await !api.call(.GET, "/tasks?\(Self.filter("node", "n1"))").body.contains("theirs"))
    }

    @Test func `info counts only the caller's containers and images`() async {
        let body = await api.call(.GET, "/info").body
        #expect(body.contains(#""Containers":1,"#) && body.contains(#""Images":1,"#))
        #expect(body.contains(#""ControlAvailable":true"#))
    }

    @Test func `the ingress network is visible but cannot be removed`() async {
        var spec = NetworkSpec(name: "ingress")
        spec.ingress = true
        let api = TwoStacks.api(.deployer, stacks: ["ours"], objects: [.network(Network(id: "in", spec: spec))])
        #expect(await api.call(.GET, "/networks/ingress").status == 200)
        #expect(await api.call(.DELETE, "/networks/ingress").status == 403)
        #expect(api.node.principals.isEmpty)
    }

    @Test func `what a policy shares is visible but cannot be changed`() async throws {
        let policy = StackPolicy(shared: ["network:theirs_network", "secret:theirs_*", "config:*"])
        let resource = CustomResource(id: "p1", spec: try CustomResourceSpec(name: "ours", policy))
        let api = TwoStacks.api(.deployer, stacks: ["ours"], objects: [.resource(resource)])
        for kind in ["network", "secret", "config"] {
            #expect(await api.call(.GET, "/\(kind)s").body.contains("theirs_\(kind)"))
            #expect(await api.call(.GET, "/\(kind)s/theirs_\(kind)").status == 200)
            #expect(await api.call(.DELETE, "/\(kind)s/theirs_\(kind)").status == 403)
        }
        for path in [
            "/secrets/theirs_secret/update", "/secrets/theirs_secret/matches", "/configs/theirs_config/update",
            "/swarmd/secrets/theirs_secret/rotate",
        ] {
            #expect(await api.call(.POST, path).status == 403, "\(path)")
        }
        #expect(await api.call(.GET, "/configs/theirs_revision").status == 404)
        #expect(api.node.principals.isEmpty)
    }

    @Test func `a local network is refused`() async {
        let (status, body) = await api.call(.POST, "/networks/create", #"{"Name":"ours_lan","Driver":"macvlan"}"#)
        #expect(status == 403 && body.contains("all stacks"))
    }

    @Test func `a task stays visible after its service is removed`() async {
        #expect(await api.call(.DELETE, "/services/ours_service").status == 200)
        #expect(await api.call(.GET, "/tasks").body.contains("id-ours-task"))
    }

    @Test func `events are limited to nodes and the caller's stacks`() async {
        func event(_ id: String, _ type: String, stack: String? = nil, _ labels: [String: String] = [:]) -> SwarmEvent {
            var event = SwarmEvent(
                type: type, action: "create", actorID: id, attributes: labels, scope: "", time: .zero)
            event.stack = stack
            return event
        }
        func labels(service: String, claims stack: String, name: String = "task") -> [String: String] {
            [Label.serviceID: service, Label.taskName: "task", "name": name, StackLabel.namespace: stack]
        }
        let events = [
            event("node", "node"), event("own service", "service", stack: "ours"),
            event("foreign service", "service", stack: "theirs"), event("no stack", "secret"),
            event("image", "image"), event("own task", "container", labels(service: "id-ours-service", claims: "x")),
            event("forged label", "container", labels(service: "id-theirs-service", claims: "ours")),
            event("removed service", "container", labels(service: "gone", claims: "ours")),
            event("standalone", "container", labels(service: "id-ours-service", claims: "ours", name: "other")),
        ]
        let principal = Principal(TestAPI.caller, role: .operator, stacks: ["ours"])
        let shown = await EventVisibility.events(events, for: principal, on: api.node)
        #expect(shown.map(\.actorID) == ["node", "own service", "own task", "removed service"])
        #expect(await EventVisibility.events(events, for: .daemon, on: api.node) == events)
    }
}
