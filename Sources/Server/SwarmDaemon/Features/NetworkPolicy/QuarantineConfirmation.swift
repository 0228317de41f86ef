import LinuxNetwork
import Store
import SwarmCore
import SwarmModel

/// Asks the nodes of some tasks whether their kernels have followed a quarantine or its release.
enum QuarantineConfirmation {
    /// By container: whether it should be cut off. The response says whether that came true in time.
    private static let call = NodeCall<AnyManager, [String: Bool], Bool>("nodes.policy.quarantined")
    private static let patience: Duration = .seconds(4)
    private static let pollInterval: Duration = .milliseconds(10)

    @NodeLoop static func addCalls(to calls: ClusterCallServer, _ kernel: KernelNetwork, _ clock: any NodeClock) {
        calls.on(call) { wanted, _ throws(SwarmError) in
            let deadline = clock.now() + patience
            while await !kernel.hasApplied(quarantines: wanted) {
                guard clock.now() < deadline, await clock.sleep(for: pollInterval) else { return false }
            }
            return true
        }
    }

    /// Returns the host names of the nodes that did not confirm.
    static func missingNodes(for tasks: [SwarmTask], in store: ObjectStore, _ calls: NodeCalls) async -> [String] {
        var wanted: [ObjectID: [String: Bool]] = [:]
        for task in tasks where !task.status.state.isTerminal {
            guard let node = task.nodeID, let container = task.status.containerStatus?.containerID else { continue }
            // The leader may not have copied the service's mark into the task yet.
            let service = task.serviceID.flatMap { store.services[$0] }
            wanted[node, default: [:]][container] = task.hasOwnQuarantine || service?.quarantine != nil
        }
        let reachable = wanted.keys.sorted().filter { store.nodes[$0]?.status.state != "down" }
        let results = await calls.callAll(
            call, on: reachable, timeout: patience + .seconds(1), totalTimeout: .seconds(15)
        ) { [wanted] in wanted[$0] ?? [:] }
        return wanted.keys.filter { (try? results[$0]?.get()) != true }
            .map { store.nodes[$0]?.description.hostname ?? $0 }.sorted()
    }
}

extension SwarmTask {
    /// Whether the task was quarantined by itself, and not only with its service.
    var hasOwnQuarantine: Bool { quarantine != nil && quarantine?.isInherited != true }
}
