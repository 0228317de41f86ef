import Diagnostics
import Dispatching
import EngineHTTP
import HostSystem
import Reports
import Store
import SwarmNode

/// `swarmctl doctor`, for one node, for the whole swarm, and against the CIS benchmark.
struct DoctorFeature: DaemonFeature {
    let trial: NodeTrial

    init(_ node: NodeParts) { trial = NodeTrial(node) }

    func start(on host: DaemonHost) async {
        trial.start(on: host)
        NodeInspector.addCalls(on: host)
        PathProber.addCalls(on: host)
        CISRoute.addCalls(on: host)
    }

    /// Unlike `stop`, this ends while containerd and the network can still be reached.
    func run(_ api: NodeAPI) async {
        while await api.node.context.clock.sleep(for: .seconds(86_400)) {}
        await trial.finish()
    }

    func addRoutes(to router: inout Router, _ api: NodeAPI) {
        DoctorRoute.add(to: &router, api)
        ClusterDoctor.add(to: &router, api)
        CISRoute.add(to: &router, api)
    }

    func diagnose(_ state: inout DaemonState, _ api: NodeAPI) async -> [Finding] {
        guard let machine = api.node.driver.machine else { return [] }
        let (node, tasks) = (machine.nodeID, machine.agent.assignment.map { Array($0.tasks) } ?? [])
        let (store, now) = (machine.isManager ? machine.store : nil, api.now())
        // There may be thousands of volumes, so this leaves the node's loop.
        return await Task.detached {
            let missing: [String] = VolumeChecks.programs.filter { Program.find($0) == nil }
            return VolumeChecks(node: node, tasks: tasks, store: store, missingPrograms: missing, at: now).findings
                + (store.map { PrimaryChecks($0, at: now).findings } ?? [])
        }.value
    }
}
