import Dispatching
import Monitoring
import Scheduling
import SwarmCore
import SwarmModel
import SwarmNode

extension PeerField where Value == NodeLoad {
    /// On a heartbeat: the load of the node that sends it.
    fileprivate static let load = PeerField("load")
}

/// Measures this node's load, adds it to heartbeats, and keeps the loads that other nodes report to this leader.
///
/// The scheduler counts a node that has reported no load as average.
@NodeLoop
final class NodeLoadExchange {
    /// CPU use is the mean over this time, and a heartbeat carries each measurement once.
    private static let interval: Duration = .seconds(5)
    private nonisolated static let call = NodeCall<AnyManager, Bool, [ObjectID: NodeLoad]>("nodes.placement.loads")

    private let context: NodeContext
    private var table = NodeLoadTable()
    private var own: NodeLoad?
    private var isSent = true
    private var sampledAt: Instant?
    private var previous: (usage: HostUsage, time: Instant)?

    init(_ context: NodeContext) { self.context = context }

    /// The loads for the scheduler on the node with this ID.
    func loads(on node: ObjectID?) -> [ObjectID: NodeLoad] {
        var loads = table.loads(at: context.clock.now())
        if let node, !loads.isEmpty { loads[node] = own }
        return loads
    }

    func annotate(_ message: PeerMessage) -> PeerMessage {
        guard case .toManager(.beat) = message.withoutFields else { return message }
        sampleIfDue()
        guard !isSent else { return message }
        isSent = true
        // A heartbeat without the load is still a heartbeat.
        return (try? message.setting(.load, to: own)) ?? message
    }

    func receive(_ event: NodeEvent) {
        guard case .peer(let message, let source) = event, case .withFields(.toManager(.beat), let fields) = message,
            let load = try? fields.value(of: .load)
        else { return }
        table.record(load, of: source, at: context.clock.now())
        // The leader sends no heartbeats.
        sampleIfDue()
    }

    /// Lets other managers fetch the leader's loads.
    static func addCalls(to calls: ClusterCallServer, _ driver: NodeDriver) {
        calls.on(call) { [weak driver] _, _ throws(SwarmError) in await driver?.nodeLoads ?? [:] }
    }

    /// Empty if the leader does not answer in time.
    static func fetch(_ calls: NodeCalls, _ driver: NodeDriver) async -> [ObjectID: NodeLoad] {
        guard let leader = driver.machine?.leaderID else { return [:] }
        guard leader != driver.nodeID else { return driver.nodeLoads }
        return (try? await calls.call(call, on: leader, true, timeout: .seconds(1)).get()) ?? [:]
    }

    private func sampleIfDue() {
        let now = context.clock.now()
        guard sampledAt.map({ now - $0 >= Self.interval }) ?? true else { return }
        sampledAt = now
        Task { record(await context.usage.host(), at: context.clock.now()) }
    }

    private func record(_ usage: HostUsage, at now: Instant) {
        defer { previous = (usage, now) }
        guard let previous, now > previous.time, usage.cpuCount > 0, usage.memoryTotalBytes > 0,
            usage.cpuNanoseconds >= previous.usage.cpuNanoseconds
        else { return }
        let capacity = Double((now - previous.time).wholeNanoseconds) * Double(usage.cpuCount)
        let cpu = Double(usage.cpuNanoseconds - previous.usage.cpuNanoseconds) / capacity
        let memory = 1 - Double(usage.memoryAvailableBytes) / Double(usage.memoryTotalBytes)
        (own, isSent) = (NodeLoad(cpu: Int(min(cpu, 1) * 100), memory: Int(max(memory, 0) * 100)), false)
    }
}
