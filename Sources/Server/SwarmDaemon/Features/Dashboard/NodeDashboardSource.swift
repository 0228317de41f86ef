import Dashboard
import Monitoring
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Gives the dashboard's routes the store and the other nodes' answers, and answers other managers' calls for usage.
struct NodeDashboardSource: DashboardSource {
    private static let usageCall = NodeCall<AnyManager, Bool, NodeCounters>("nodes.usage.counters")
    private static let timeout: Duration = .seconds(3)
    /// Shorter than the time between two samples.
    private static let totalTimeout: Duration = .seconds(4)

    private let clock: any NodeClock
    private let driver: NodeDriver
    private let calls: NodeCalls

    init(_ node: NodeParts) { (clock, driver, calls) = (node.context.clock, node.driver, node.nodeCalls) }

    @NodeLoop static func addCalls(to calls: ClusterCallServer, _ context: NodeContext) {
        calls.on(Self.usageCall) { _, _ throws(SwarmError) in
            Self.counters(of: await context.usage.sample(), at: context.clock.now())
        }
    }

    func read() async throws(SwarmError) -> ObjectStore { try await driver.read() }
    func now() -> Timestamp { clock.timestamp() }
    func sleep(for duration: Duration) async { await clock.sleep(for: duration) }

    @NodeLoop func view() -> ManagerView? {
        guard driver.isManager, let machine = driver.machine, machine.store.cluster != nil else { return nil }
        return ManagerView(store: machine.store, nodeID: machine.nodeID, leaderID: machine.leaderID)
    }

    func counters(of nodes: [ObjectID]) async -> [ObjectID: NodeCounters] { await ask(nodes, Self.usageCall) }
    func traffic(of nodes: [ObjectID]) async -> [ObjectID: NodeTraffic] { await ask(nodes, TrafficObserver.call) }

    private func ask<Answer>(_ nodes: [ObjectID], _ call: NodeCall<AnyManager, Bool, Answer>) async -> [ObjectID:
        Answer]
    {
        await calls.callAll(call, on: nodes, timeout: Self.timeout, totalTimeout: Self.totalTimeout) { _ in true }
            .compactMapValues { try? $0.get() }
    }

    private static func counters(of sample: UsageSample, at time: Instant) -> NodeCounters {
        var tasks: [ObjectID: NodeCounters.Counters] = [:]
        for container in sample.containers {
            guard let task = container.taskID else { continue }
            tasks[task] = NodeCounters.Counters(
                cpu: container.cpuNanoseconds, memory: container.workingSetBytes,
                open: UInt64(clamping: container.connections.open),
                accepted: UInt64(clamping: container.connections.accepted))
        }
        let host = sample.host
        let used = host.memoryTotalBytes - min(host.memoryAvailableBytes, host.memoryTotalBytes)
        return NodeCounters(
            time: time.nanoseconds, host: NodeCounters.Counters(cpu: host.cpuNanoseconds, memory: used), tasks: tasks)
    }
}
