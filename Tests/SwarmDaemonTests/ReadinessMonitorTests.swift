import Execution
import Overlay
import SwarmCore
import SwarmModel
import SwarmNode
import Synchronization
import Testing

@testable import SwarmDaemon

/// Probes on whole nodes in memory.
@NodeLoop @Suite(.serialized) struct ReadinessMonitorTests {
    private func backends(_ host: MemoryCluster.Host) -> Int? {
        host.network.applied.withLock { $0.publishedPorts.first?.backends.count }
    }

    @Test func `each node judges an outside address by itself and keeps its verdict over a restart`() async throws {
        try await MemoryCluster.with(managers: 1, workers: 1) { cluster in
            let (manager, worker) = (cluster.hosts[0], cluster.hosts[1])
            // The longest timeout and most failures, so that only the saved verdict can exclude the address.
            var spec = ServiceSpec(
                name: "db",
                labels: [
                    "com.swarmd.external.addresses": "203.0.113.5", "com.swarmd.ready.tcp": "5432",
                    "com.swarmd.ready.timeout": "10m", "com.swarmd.ready.failures": "100",
                ])
            spec.taskTemplate.containerSpec = ContainerSpec()
            spec.endpointSpec = EndpointSpec(ports: [PortConfig(proto: "tcp", targetPort: 5432, publishedPort: 5432)])
            worker.prober.answer(.failed("refused"))
            try await cluster.submit(.createService(spec, registryAuth: nil))
            try await cluster.eventually("the verdicts differ") { backends(manager) == 1 && backends(worker) == 0 }
            try await cluster.eventually("it is saved") { worker.node.driver.session?.record.excludedEndpoints != nil }

            await worker.stop()
            await worker.node.context.files.finish()
            worker.network.applied.withLock { $0 = DesiredNetworking() }
            try await worker.start()
            try await cluster.eventually("the port is back") { backends(worker) != nil }
            #expect(backends(worker) == 0)
            worker.prober.answer(.passed)
            try await cluster.eventually("the address is back") { backends(worker) == 1 }
        }
    }
}
