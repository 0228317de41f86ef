import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@testable import SwarmDaemon

@NodeLoop @Suite struct UnresponsiveRuntimeTests {
    @Test func `a node whose containerd is hung keeps its tasks, and gets new ones when it answers`() async throws {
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

            worker.runtime.isHung = true
            try await cluster.eventually("the node has the label") {
                manager.node.driver.store.nodes.sorted.contains {
                    $0.description.engine.labels?["com.swarmd.runtime"] == "unresponsive"
                }
            }
            spec.name = "new"
            try await cluster.submit(.createService(spec, registryAuth: nil))
            try await cluster.eventually("the second task waits") {
                manager.node.driver.store.tasks.sorted.contains { $0.status.err?.contains("not available") == true }
            }
            #expect(worker.runtime.runningPIDs == before)

            worker.runtime.isHung = false
            try await cluster.eventually("both tasks run") { worker.runtime.runningPIDs.count == 2 }
        }
    }
}
