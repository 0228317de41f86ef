import BuildKitAPI
import BuildPlanning
import DockerAPI
import EngineHTTP
import ImageBuilding
import NIOHTTP1
import SwarmCore
import SwarmModel
import SwarmNode

/// The connections of buildx and Compose. What they ask for is checked and recorded as on the classic routes.
///
/// A viewer may connect. buildx would answer a refusal here by starting a builder container, and hide its reason.
struct BuildKitRoutes: Sendable {
    let builder: Builder
    let sessions: Sessions
    let api: NodeAPI
    /// The router with its classic routes and its auditor.
    let classic: Router

    func add(to router: inout Router) {
        router.on(.POST, "/grpc", access: .viewer, stacks: .shared) { request in
            let backend = Caller(routes: self, principal: request.principal)
            return try Self.upgrade(request) {
                try await ControlServer.serve(
                    $0, of: request.principal, within: request.memory, with: backend, sessions)
            }
        }
        router.on(.POST, "/session", access: .viewer, stacks: .shared) { request in
            let id: String = request.head.headers.first(name: Sessions.header) ?? ""
            return try Self.upgrade(request) {
                try await sessions.serve(
                    id, of: request.principal, within: request.memory, from: $0.input, to: $0.output)
            }
        }
    }

    private static func upgrade(
        _ request: Request, _ serve: @escaping @Sendable (RawConnection) async throws -> Void
    ) throws(SwarmError) -> Response {
        guard request.head.headers.first(name: "upgrade") == "h2c" else {
            throw SwarmError(.invalidArgument, "this route needs the header 'Upgrade: h2c', which a proxy must pass on")
        }
        return Response(
            .switchingProtocols, headers: ["Connection": "Upgrade", "Upgrade": "h2c"], body: .hijack(serve))
    }

    private struct Caller: BuildBackend {
        let routes: BuildKitRoutes
        let principal: Principal

        var architecture: String { Platform.normalized(architecture: routes.api.facts.architecture) }
        func now() -> Timestamp { routes.api.now() }

        func build(
            _ order: Result<BuildOrder, SwarmError>, report: @escaping @Sendable (BuildProgress) async throws -> Void
        ) async throws -> BuiltImage {
            try await routes.classic.perform(.POST, "/build", as: principal) {
                let order: BuildOrder = try order.get()
                var build = try await AdmittedBuild(BuildQuery(items: order.query), for: principal, routes.api)
                let job = try await routes.builder.accept(build.options, for: build.owner)
                build.warnings += try await order.inputs.prepare(job)
                do {
                    return try await build.run(
                        job, on: routes.builder, logins: RegistryLoginTable(header: nil), session: order.inputs,
                        report: report)
                } catch let error as SwarmError {
                    // It was admitted, so a registry's refusal is recorded as a failure.
                    throw SwarmError(.unknown, error.description)
                }
            }
        }

        func refuseBuild() async throws { try await routes.classic.perform(.POST, "/build", as: principal) {} }

        func prune(_ query: ClassicQuery) async throws -> [BuildCache] {
            try await routes.classic.perform(.POST, "/build/prune", as: principal) {
                try await BuildCacheRoutes.prune(query, routes.builder, now: now())
            }
        }

        func caches() async -> [BuildCache] { await BuildCacheRoutes.caches(of: routes.builder, for: principal) }
    }
}
