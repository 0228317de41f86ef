import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@testable import SwarmDaemon

@NodeLoop @Suite struct UnresponsiveRuntimeTests {
    @Test(arguments: [nil, "runc is missing"])
    func `a node that cannot start containers keeps its tasks, and gets new ones later`(fault: String?) async throws {
        try await MemoryCluster.with(managers: 1, workers: 1) { cluster in
            let (manager, worker) = (cluster.hosts[0], cluster.hosts[1])
            let following: Task<Void, Never> = Task { await worker.node.followRuntime() }
            defer { following.cancel() }
            var spec: ServiceSpec = ServiceSpec(name: "old")
            spec.taskTemplate.containerSpec = ContainerSpec(image: "busybox")
            spec.taskTemplate.placement = Placement(constraints: ["node.role==worker"])
            try await cluster.submit(.createService(spec, registryAuth: nil))
            try await cluster.eventually("the first task runs") { worker.runtime.runningPIDs.count == 1 }
            let before: [Int] = worker.runtime.runningPIDs

            (worker.runtime.isHung, worker.runtime.fault) = (fault == nil, fault)
            try await cluster.eventually("the node has the label") {
                manager.node.driver.store.nodes.sorted.contains {
                    $0.description.engine.labels?["com.swarmd.runtime"] == "unresponsive"
                        && $0.description.runtimeFault == fault
                }
            }
            spec.name = "new"
            try await cluster.submit(.createService(spec, registryAuth: nil))
            try await cluster.eventually("the second task waits") {
                manager.node.driver.store.tasks.sorted.contains { $0.status.err?.contains("not available") == true }
            }
            #expect(worker.runtime.runningPIDs == before)

            (worker.runtime.isHung, worker.runtime.fault) = (false, nil)
            try await cluster.eventually("both tasks run") { worker.runtime.runningPIDs.count == 2 }
        }
    }
}
