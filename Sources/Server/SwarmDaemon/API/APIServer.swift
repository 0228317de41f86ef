import DockerAPI
import EngineHTTP
import ServiceLifecycle
import SwarmCore

/// Serves the API and the metrics on all configured addresses. At shutdown, running requests finish first.
struct APIServer: Service {
    private let listeners: [Listener]
    /// These run beside the listeners until they are cancelled.
    private let jobs: [@Sendable () async -> Void]
    private let onReady: @Sendable () async -> Void

    /// `onReady` runs once all required addresses accept clients.
    init(
        _ api: NodeAPI, sockets: APISockets, containerSocket: Listener.Address?, dashboardFiles: () -> [String: String],
        onReady: @escaping @Sendable () async -> Void
    ) throws(SwarmError) {
        let logger = api.node.context.logger
        let headers = [
            ("Api-Version", EngineRoutes.maximumVersion.description), ("Ostype", "linux"),
            ("Server", "Docker/\(MachineFacts.version) (linux)"), ("Docker-Experimental", "false"),
        ]
        let router = Self.router(api)
        let configured = APIListeners(api.node.context.configuration)
        let scraper = MetricsScraper(api.node.context, api.node.driver, autoscaling: api.node.autoscaling)
        let metrics = try configured.metrics(scraper.router, logger)
        let access = NodeAccess(api.node.context, api.node.driver)
        let protect = { @Sendable [router] in access.authenticator.protect(router, $0) }
        let listen = { @Sendable in Listener($0, router: protect($1), commonHeaders: headers, logger: logger) }
        let dashboard = try api.node.dashboard.listener(files: dashboardFiles, protect, headers)
        listeners =
            try configured.make(protect, headers, logger, group: sockets.group)
            + [containerSocket.map { listen($0, .trustsConnection) }, metrics, dashboard].compactMap(\.self)
        let acceptsCertificates = api.node.context.configuration.tls.acceptsCertificates
        jobs = [
            { await sockets.services.serve(logger: logger) { grant, address in listen(address, .service(grant)) } },
            { await api.node.dashboard.recordUsage() },
            { await JobZones(api: api).refreshPeriodically() },
            { if acceptsCertificates { await access.refreshPeriodically() } },
        ]
        self.onReady = onReady
    }

    /// Every route of the API. The test of roles and the manual's table of rights are made from its declarations.
    static func router(
        _ api: NodeAPI, authenticate: @escaping Router.Authenticator = Router.everyClientIsAdmin
    ) -> Router {
        var router = EngineRoutes.router(api, authenticate: authenticate)
        DoctorRoute.add(to: &router, api)
        EncryptionRoutes.add(to: &router, api)
        BuildRoutes.add(to: &router, api)
        CISRoute.add(to: &router, api)
        ImagePolicyRoutes.add(to: &router, api)
        ExplainRoute.add(to: &router, api)
        SchedulePreviewRoute.add(to: &router, api)
        AutoscaleRoutes.add(to: &router, api)
        FeatureRoute.add(to: &router, api)
        ExternalEndpointsRoute.add(to: &router, api)
        QuarantineRoutes.add(to: &router, api)
        PeerRoutes.add(to: &router, api)
        RefusalRoute.add(to: &router, api)
        RemoteTaskRoutes.add(to: &router, api)
        BackupRoutes(api.node.backups, api.node.scheduledBackups).add(to: &router)
        AccessRoutes(api).add(to: &router)
        AuditRoute.add(to: &router, api.node)
        api.node.dashboard.add(to: &router, api)
        let auditor = APIAuditor(api.node)
        router.auditor = api.node.context.tracer.map { RequestTracer(tracer: $0, auditor: auditor) } ?? auditor
        return router
    }

    func run() async throws { try await cancelWhenGracefulShutdown { try await serve() } }

    private func serve() async throws {
        let (listening, started) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingOldest(listeners.count))
        try await withThrowingTaskGroup(of: Void.self) { group in
            for listener in listeners { group.addTask { try await listener.run { started.yield() } } }
            for job in jobs { group.addTask { await job() } }
            group.addTask {
                for await _ in listening.prefix(listeners.count) {}
                if !Task.isCancelled { await onReady() }
            }
            // A required address that cannot be served ends the daemon, with its name in the error.
            for try await _ in group {}
        }
    }
}
