import DockerAPI
import EngineHTTP
import NIOHTTP1
import Store
import SwarmModel
import Telemetry
import Testing

@Suite struct AccessTests {
    private let routes = TestAPI().router.declarations

    private func names(_ include: (Router.Declaration) -> Bool) -> Set<String> {
        Set(routes.filter(include).map { "\($0.method.rawValue) \($0.pattern)" })
    }

    @Test(arguments: Role.allCases)
    func `every route rejects exactly the roles below its level`(role: Role) async {
        let api = TestAPI(role: role)
        #expect(!routes.isEmpty)
        for route in routes {
            let path = route.pattern.replacing(/\{[^}]*\}/, with: "x")
            let (status, body) = await api.call(route.method, path)
            if let required = route.access.requiredRole, role < required, (role, route.access) != (.alerter, .alert) {
                #expect(status == 403, "\(route.pattern)")
                #expect(body.contains("\(route.pattern) needs the right") && body.contains("role \(required)"))
            } else {
                #expect(!body.contains("\(route.pattern) needs") && !body.contains("page not found"), "\(body)")
            }
        }
    }

    @Test func `only ping is open, and viewers only read`() {
        #expect(names { $0.access == .open } == ["GET /_ping", "HEAD /_ping"])
        #expect(names { $0.access == .viewer && $0.method != .GET }.isEmpty)
    }

    @Test func `routes that return the swarm's credentials are for admins`() {
        #expect(names { $0.access == .admin }.isSuperset(of: ["GET /swarm", "GET /swarm/unlockkey"]))
    }

    @Test func `no route is declared twice`() { #expect(names { _ in true }.count == routes.count) }

    @Test func `a rejected request does not reach the control plane`() async {
        let api = TestAPI(role: .viewer)
        #expect(await api.call(.POST, "/services/create", TestAPI.service()).status == 403)
        #expect(api.node.principals.isEmpty)
    }

    @Test func `writes carry their caller`() async {
        let api = TestAPI(role: .deployer)
        let requests: [(HTTPMethod, String, String)] = [
            (.POST, "/services/create", TestAPI.service()), (.DELETE, "/services/web", ""),
            (.POST, "/secrets/create", #"{"Name":"s","Data":"YQ=="}"#), (.DELETE, "/secrets/s", ""),
            (.POST, "/configs/create", #"{"Name":"c","Data":"YQ=="}"#), (.DELETE, "/configs/c", ""),
            (.POST, "/networks/create", #"{"Name":"n","Driver":"overlay"}"#), (.DELETE, "/networks/n", ""),
        ]
        for (method, uri, body) in requests { #expect(await api.call(method, uri, body).status < 300, "\(uri)") }
        #expect(api.node.principals == requests.map { _ in Principal(TestAPI.caller, role: .deployer) })
    }

    @Test func `an authenticator can reject a request`() async {
        let router = EngineRoutes.router(TestAPI().node, metrics: PrometheusRegistry()) { _, _ in
            throw APIError(.unauthorized, "the token has expired")
        }
        let head = HTTPRequestHead(version: .http1_1, method: .GET, uri: "/services")
        #expect(await router.respond(to: head, body: RequestBody { nil }, from: .daemon).status == .unauthorized)
    }
}
