import Dispatching
import EngineHTTP
import Logging
import Overlay
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Serves other tasks' metrics to the tasks with `api.scrape-port`, which then need no network in common with them.
@NodeLoop
final class ScrapeFeature: DaemonFeature {
    private static let maximumClients: Int = 256

    nonisolated let routes: ScrapeRoutes
    private let context: NodeContext
    private let view: NodeView
    private var streams: StreamClient?
    private var scanned: TaskList = TaskList()
    /// The scrapers among `scanned`.
    private var scrapers: [ObjectID: SwarmTask] = [:]
    /// By container.
    private var servers: [String: Task<Void, Never>] = [:]

    init(_ node: NodeParts) {
        (context, view, routes) = (node.context, node.view, ScrapeRoutes(node.context, node.view))
        node.networkUpdater.scraping = self
    }

    nonisolated static func checkBeforeStart(_ configuration: DaemonConfiguration, logger: Logger) {
        guard configuration.metricsNeedToken, configuration.metricsAddress == nil else { return }
        logger.warning("--metrics-require-token has no effect without --metrics-addr")
    }

    func start(on host: DaemonHost) async { streams = host.api.node.feature(PeerStreams.self)?.client }
    func swarmErased() { update(DesiredNetworking()) }

    nonisolated func warnings(
        about spec: ServiceSpec, rehearsedIn copy: ObjectStore?, _ api: NodeAPI
    ) async -> [String] {
        let start: String = "the monitoring stack cannot scrape service \(spec.name): "
        guard let labels = ScrapeLabels(spec.labels) else {
            let isMisplaced: Bool = ScrapeLabels(spec.taskTemplate.containerSpec?.labels) != nil
            return isMisplaced ? [start + "move prometheus.io/* from the container's labels to deploy.labels"] : []
        }
        if spec.isExternal { return [start + "it has no tasks. List its addresses in prometheus.yml"] }
        return labels.page == nil ? [start + ScrapeLabels.requirement] : []
    }

    /// Follows the namespaces that the kernel now has.
    func update(_ networking: DesiredNetworking) {
        let tasks: TaskList = view.assignedTasks
        let (changed, removed): ([SwarmTask], [ObjectID]) = tasks.changes(since: scanned)
        scanned = tasks
        for id in removed { scrapers[id] = nil }
        for task in changed { scrapers[task.id] = task.options.apiScrapePort == nil ? nil : task }
        for id in servers.keys where networking.sandboxes[id] == nil { servers.removeValue(forKey: id)?.cancel() }
        for task in scrapers.values {
            guard let id = view.containerID(ofTask: task.id), servers[id] == nil, networking.sandboxes[id] != nil,
                let streams, let port = task.options.apiScrapePort.flatMap({ UInt16(exactly: $0) }),
                let grant = try? APIGrant(service: task.serviceName ?? "", task.options)
            else { continue }
            let server: LoopbackServer = LoopbackServer(
                context: context, namespace: context.facts.namespaceDirectory + "/" + id, port: port,
                maximumClients: Self.maximumClients)
            let router: Router = routes.router(for: grant, port: port, streams: streams)
            servers[id] = Task { await server.serve(router, for: "a scraper") }
        }
    }
}
