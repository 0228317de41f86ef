import DockerAPI
import EngineHTTP
import Logging
import NIOHTTP1
import ServiceLifecycle
import SwarmCore

/// Serves the API and the metrics on all configured addresses. At shutdown, running requests finish first.
struct APIServer: Service {
    private let listeners: [Listener]
    /// These run beside the listeners until they are cancelled.
    private let jobs: [@Sendable () async -> Void]
    private let onReady: @Sendable () async -> Void

    /// `onReady` runs once all required addresses accept clients.
    @NodeLoop init(
        _ api: NodeAPI, sockets: APISockets, containerSocket: Listener.Address?,
        onReady: @escaping @Sendable () async -> Void
    ) throws(SwarmError) {
        let logger = api.node.context.logger
        let headers = [
            ("Api-Version", EngineRoutes.maximumVersion.description), ("Ostype", "linux"),
            ("Server", "Docker/\(EngineRoutes.dockerVersion) (linux)"), ("Docker-Experimental", "false"),
        ]
        let router = Self.router(api)
        let configured = APIListeners(api.node.context.configuration)
        let scraper = MetricsScraper(api.node.context, api.node.driver, features: api.node.features)
        let access = NodeAccess(api.node.context, api.node.driver)
        var pages: Router = scraper.router
        let needsToken: Bool = api.node.context.configuration.metricsNeedToken
        pages.authenticate = { try await access.authenticator.scraper($0, $1.headers, needsToken: needsToken) }
        let metrics = try configured.metrics(pages, logger)
        let protect = { @Sendable [router] in access.authenticator.protect(router, $0) }
        let listen = { @Sendable in Listener($0, router: protect($1), commonHeaders: headers, logger: logger) }
        var others = [containerSocket.map { listen($0, .trustsConnection) }, metrics]
        for feature in api.node.features { others.append(try feature.listener(protect, headers: headers)) }
        listeners = try configured.make(protect, headers, logger, group: sockets.group) + others.compactMap(\.self)
        let acceptsCertificates = api.node.context.configuration.tls.acceptsCertificates
        jobs = [
            { await sockets.services.serve(logger: logger) { grant, address in listen(address, .service(grant)) } },
            { if acceptsCertificates { await access.refreshPeriodically() } },
        ]
        self.onReady = onReady
    }

    /// Every route of the API. The test of roles and the manual's table of rights are made from its declarations.
    @NodeLoop static func router(
        _ api: NodeAPI, authenticate: @escaping Router.Authenticator = Router.everyClientIsAdmin
    ) -> Router {
        let logger = api.node.context.logger
        var router = EngineRoutes.router(
            api, authenticate: authenticate,
            log: { route, text in
                logger.warning(
                    "a request has fields without effect", metadata: ["route": "\(route)", "fields": "\(text)"])
            }, nodeWarnings: { await api.node.feature(DataPathFeature.self)?.infoWarnings() ?? [] })
        router.budget = RequestBudget()
        AccessRoutes(api).add(to: &router)
        for feature in api.node.features { feature.addRoutes(to: &router, api) }
        if let tracer = api.node.context.tracer, let auditor = router.auditor {
            router.auditor = RequestTracer(tracer: tracer, auditor: auditor)
        }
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
