import DockerAPI
import EngineHTTP
import Monitoring
import NIOCore
import NIOHTTP1
import Ports
import SwarmModel
import SwarmNode
import Telemetry

/// What `--metrics-addr` serves. One collection runs at a time, and scrapes that arrive meanwhile share the next.
actor MetricsScraper {
    /// Each client holds at most one collection and one piece of its text.
    static let maximumClients = 64
    private static let pieceSize = 64 << 10
    /// A client that has not read the whole page by then is disconnected.
    private static let sendTimeout: Duration = .seconds(60)

    private let context: NodeContext
    private let driver: NodeDriver
    private let features: [any DaemonFeature]
    /// The newest collection, until it ends.
    private var newest: Task<MetricsPage, Never>?
    private var hasNewestBegun = false

    init(_ context: NodeContext, _ driver: NodeDriver, features: [any DaemonFeature] = []) {
        (self.context, self.driver, self.features) = (context, driver, features)
    }

    nonisolated var router: Router {
        var router = Router(versions: EngineRoutes.minimumVersion...EngineRoutes.maximumVersion)
        router.on(.GET, "/metrics", access: .viewer, stacks: .filtered) { request in
            var whole: MetricsPage = await self.page()
            whole.isPublic = request.principal.credential == nil
            let page: MetricsPage = request.principal.stacks.map { whole.limited(to: Set($0)) } ?? whole
            return Response(
                .ok, headers: ["Content-Type": "text/plain; version=0.0.4; charset=utf-8"],
                body: .stream { try await Self.send(page, to: $0) })
        }
        return router
    }

    /// Nothing in the page is older than the call.
    func page() async -> MetricsPage {
        if let newest, !hasNewestBegun { return await newest.value }
        let collection = Task { [earlier = newest] in
            _ = await earlier?.value
            hasNewestBegun = true
            var page = await Self.collect(context, driver)
            for feature in features { await feature.addMetrics(to: &page) }
            ExpiryFeature.add(await ExpiryFeature.list(of: features, context.clock), to: &page)
            return page
        }
        (newest, hasNewestBegun) = (collection, false)
        defer { if newest == collection { newest = nil } }
        return await collection.value
    }

    private static func collect(_ context: NodeContext, _ driver: NodeDriver) async -> MetricsPage {
        var page = MetricsPage()
        let containers = (try? await context.runtime.containers()) ?? []
        let swarm = await SwarmMetrics(driver, at: context.clock.now(), context.clock.timestamp())
        DockerMetrics.add(context.facts, containers, swarm, to: &page)
        swarm?.add(to: &page)
        await context.ports.network.addMetrics(to: &page)
        PrometheusRegistry.shared.add(to: &page)
        return await context.usage.addingMetrics(
            to: page, of: containers, at: context.clock.timestamp(),
            directories: ["/", context.configuration.dataDirectory], stacks: swarm?.stacks ?? [:],
            labels: { Redaction.forViewers.labels($0.shownLabels) })
    }

    private static func send(_ page: MetricsPage, to writer: BodyWriter) async throws {
        let deadline = Task {
            try await Task.sleep(for: sendTimeout)
            writer.abort()
        }
        defer { deadline.cancel() }
        for piece in page.pieces(size: pieceSize) { try await writer.write(ByteBuffer(bytes: piece)) }
    }
}
