import ContainerdRuntime
import EngineHTTP
import HostSystem
import LogDrivers
import Ports
import SwarmCore
import SwarmModel

/// Keeps the logs of removed tasks within their limits, and serves them together with those of present tasks.
@NodeLoop
final class LogSearchFeature: DaemonFeature {
    nonisolated static let list = NodeCall<AnyManager, StoredLogFilter, [StoredLog]>(
        "nodes.logs.list", isSlow: true, request: .json, response: .json)
    private static let pruneInterval = Duration.seconds(10)

    nonisolated static let settings: [DaemonSetting] = [
        DaemonSetting(
            "task-log-max-age", .value("DURATION"), "How long to keep the logs of removed tasks", default: "168h"
        ) { $0.logArchive.age = try $1.duration() },
        DaemonSetting(
            "task-log-max-size", .value("SIZE"), "Disk space for the logs of removed tasks; 0 keeps none", default: "1g"
        ) {
            guard let bytes = try? ByteCount.flag.parse($1.text), bytes >= 0 else {
                throw $1.invalid("a size such as 500m")
            }
            $0.logArchive.bytes = Int(bytes)
        },
    ]

    private let node: NodeParts
    private var runtime: ContainerdRuntimeService?

    init(_ node: NodeParts) { self.node = node }

    func start(on host: DaemonHost) { runtime = host.runtime }

    func addCalls(to calls: ClusterCallServer) {
        calls.on(Self.list) { filter, _ throws(SwarmError) in await self.runtime?.storedLogs(filter) ?? [] }
    }

    func addRoutes(to router: inout Router, _ api: NodeAPI) {
        LogSearchRoutes(api: api, calls: node.nodeCalls).add(to: &router)
    }

    func run(_ api: NodeAPI) async {
        repeat { await prune() } while await node.context.clock.tick(every: Self.pruneInterval)
    }

    func swarmErased() {
        runtime?.logArchive.expireAll()
        Task { await prune() }
    }

    private func prune() async {
        guard let archive = runtime?.logArchive else { return }
        try? await BlockingWork.run { () throws(SwarmError) in archive.prune() }
    }
}

extension LogArchiveLimits: FeatureSettings {}

extension DaemonConfiguration {
    var logArchive: LogArchiveLimits {
        get { features[] }
        set { features[] = newValue }
    }
}
