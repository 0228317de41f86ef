import ContainerdRuntime
import EngineHTTP
import Foundation
import LinuxNetwork
import Logging
import NIOCore
import NIOHTTP1
import NameService
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@testable import SwarmDaemon

/// The router that the daemon serves, on a manager in memory. Its container runtime is never started.
enum DaemonRouter {
    static func with(_ body: @NodeLoop (NodeAPI, MemoryCluster) async throws -> Void) async throws {
        try await MemoryCluster.with(managers: 1) { cluster in
            try await body(host(of: cluster.hosts[0].node).api, cluster)
        }
    }

    /// Neither its kernel network nor its runtime is started.
    @NodeLoop static func host(of node: LocalNode) throws -> DaemonHost {
        let (directory, logger) = (node.context.configuration.dataDirectory + "/runtime", node.context.logger)
        let configuration = RuntimeConfiguration(
            dataDirectory: directory, runDirectory: directory, containerdSocket: nil, cgroupParent: "unused")
        let service = try ContainerdRuntimeService(configuration: configuration, logger: logger)
        return DaemonHost(
            api: NodeAPI(node: node, runtime: service, images: LocalImageStore(service), volumes: service),
            kernel: KernelNetwork(configuration: .init(runDirectory: directory), logger: logger), runtime: service,
            inheritedNames: ServiceDirectory(), dashboardFiles: { [:] })
    }

    static func call(
        _ router: Router, _ route: Router.Declaration, naming name: String
    ) async -> (status: UInt, body: String) {
        let path = route.pattern.replacing(/\{[^}]*\}/, with: name)
        let head = HTTPRequestHead(version: .http1_1, method: route.method, uri: path)
        let response = await router.respond(to: head, body: RequestBody { nil }, from: .daemon)
        guard case .bytes(let bytes) = response.body else { return (response.status.code, "") }
        return (response.status.code, String(buffer: bytes))
    }

    /// The table of the manual's page on rights.
    static func table(_ routes: [Router.Declaration]) -> String {
        let rows = routes.sorted { ($0.pattern, $0.method.rawValue) < ($1.pattern, $1.method.rawValue) }.map { route in
            let roles = Role.allCases.map { Principal(.daemon, role: $0).has(route.access) ? "yes" : "no" }
            let cells =
                ["`\(route.method.rawValue) \(route.pattern)`", route.access.right] + roles + ["\(route.stacks)"]
            return "| \(cells.joined(separator: " | ")) |"
        }
        let titles = ["Route", "Right"] + Role.allCases.map(\.rawValue) + ["With a stack limit"]
        let head = ["| \(titles.joined(separator: " | ")) |", String(repeating: "|---", count: titles.count) + "|"]
        return (head + rows).joined(separator: "\n")
    }
}

/// A route cannot be added without an access level, and each one changes the page that `ReferencePageTests` compares.
@Suite struct RouteRightsTests {
    @Test func `every route of the daemon refuses each role and stack limit that it does not declare`() async throws {
        try await DaemonRouter.with { api, _ in
            for role in Role.allCases {
                for stacks in [nil, ["web"]] as [[String]?] {
                    let principal = Principal(.daemon, role: role, stacks: stacks)
                    let router = APIServer.router(api) { _, _ in principal }
                    #expect(router.declarations.contains { $0.pattern == "/swarmd/backup" })
                    for route in router.declarations { await Self.check(route, of: router, for: principal) }
                }
            }
        }
    }

    private static func check(_ route: Router.Declaration, of router: Router, for principal: Principal) async {
        let isWebhook: Bool = principal.role == .alerter && route.pattern == "/swarmd/services/{id}/alert"
        let isTooLow = route.access.requiredRole.map { principal.role < $0 && !isWebhook } ?? false
        guard isTooLow || principal.stacks != nil && route.stacks == .refused && route.access != .open else {
            // The handler is not run: it might leave the swarm.
            #expect(throws: Never.self, "\(route.pattern)") { try route.check(principal) }
            return
        }
        let (status, body) = await DaemonRouter.call(router, route, naming: "x")
        let right = isTooLow ? route.access.right : "all stacks"
        #expect(status == 403 && body.contains(#"\#(route.pattern) needs the right \"\#(right)\""#), "\(body)")
    }

    @Test func `only ping and signing in are open, and viewers only read and sign out`() async throws {
        try await DaemonRouter.with { api, _ in
            let routes = APIServer.router(api).declarations
            let signIn = ["", "/{name}/start", "/{name}/finish", "/{name}/exchange"].map { "/swarmd/sign-in" + $0 }
            #expect(Set(routes.filter { $0.access == .open }.map(\.pattern)) == Set(signIn + ["/_ping"]))
            // The calls on buildx's two connections need the rights of their classic routes.
            #expect(
                routes.filter { $0.access == .viewer && $0.method != .GET }.map(\.pattern).sorted()
                    == ["/grpc", "/session", "/swarmd/session"])
        }
    }

    @Test func `no route under swarmd reveals another stack's service`() async throws {
        try await DaemonRouter.with { api, cluster in
            var spec = ServiceSpec(name: "theirs_web")
            spec.labels = [StackLabel.namespace: "theirs"]
            spec.taskTemplate = TaskSpec(containerSpec: ContainerSpec(image: "busybox"))
            try await cluster.submit(.createService(spec, registryAuth: nil))
            let router = APIServer.router(api) { _, _ in Principal(.daemon, role: .admin, stacks: ["ours"]) }
            for route in router.declarations where route.pattern.hasPrefix("/swarmd/") && route.stacks != .refused {
                let foreign = await DaemonRouter.call(router, route, naming: "theirs_web")
                guard route.pattern.contains("{") else {
                    #expect(!foreign.body.contains("theirs"), "\(route.pattern)")
                    continue
                }
                let absent = await DaemonRouter.call(router, route, naming: "nobody_web")
                #expect(foreign.status == absent.status, "\(route.pattern)")
                #expect(foreign.body == absent.body.replacing("nobody", with: "theirs"), "\(route.pattern)")
            }
        }
    }
}
