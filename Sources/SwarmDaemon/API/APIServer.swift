import DockerAPI
import EngineHTTP
import ServiceLifecycle
import SwarmCore

/// Serves the API and the metrics on all configured addresses. At shutdown, running requests finish first.
struct APIServer: Service {
    private let listeners: [Listener]
    private let onReady: @Sendable () async -> Void

    /// `group` may use the Unix sockets. `onReady` runs once all addresses accept clients.
    init(
        _ api: NodeAPI, group: UInt32?, containerSocket: Listener.Address?,
        onReady: @escaping @Sendable () async -> Void
    ) throws(SwarmError) {
        let logger = api.node.context.logger
        let headers = [
            ("Api-Version", EngineRoutes.maximumVersion.description), ("Ostype", "linux"),
            ("Server", "Docker/\(MachineFacts.version) (linux)"), ("Docker-Experimental", "false"),
        ]
        let router = Self.router(api)
        let configured = APIListeners(api.node.context.configuration)
        let metrics = try configured.metrics(MetricsRoutes.router(api), logger)
        let forContainers = containerSocket.map { Listener($0, router: router, commonHeaders: headers, logger: logger) }
        listeners =
            try configured.make(router, headers, logger, group: group) + [forContainers, metrics].compactMap(\.self)
        self.onReady = onReady
    }

    /// Every route of the API. The test of roles and the manual's table of rights are made from its declarations.
    static func router(
        _ api: NodeAPI, authenticate: @escaping Router.Authenticator = Router.everyClientIsAdmin
    ) -> Router {
        var router = EngineRoutes.router(api, authenticate: authenticate)
        DoctorRoute.add(to: &router, api)
        FeatureRoute.add(to: &router, api)
        ExternalEndpointsRoute.add(to: &router, api)
        BackupRoutes(api.node.backups, api.node.scheduledBackups).add(to: &router)
        return router
    }

    func run() async throws { try await cancelWhenGracefulShutdown { try await serve() } }

    private func serve() async throws {
        let (listening, started) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingOldest(listeners.count))
        try await withThrowingTaskGroup(of: Void.self) { group in
            for listener in listeners { group.addTask { try await listener.run { started.yield() } } }
            group.addTask {
                for await _ in listening.prefix(listeners.count) {}
                if !Task.isCancelled { await onReady() }
            }
            // One address that cannot be served ends the daemon, with its name in the error.
            for try await _ in group {}
        }
    }
}
