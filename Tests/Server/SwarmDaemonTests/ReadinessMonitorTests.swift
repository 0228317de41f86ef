import Execution
import LoadBalancer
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
            // The longest timeout, because the cluster's time passes quickly.
            var spec = ServiceSpec(
                name: "db",
                labels: [
                    "com.swarmd.external.addresses": "203.0.113.5", "com.swarmd.ready.tcp": "5432",
                    "com.swarmd.ready.timeout": "10m",
                ])
            spec.taskTemplate.containerSpec = ContainerSpec()
            spec.endpointSpec = EndpointSpec(ports: [PortConfig(proto: "tcp", targetPort: 5432, publishedPort: 5432)])
            worker.prober.answer(.failed("refused"))
            try await cluster.submit(.createService(spec, registryAuth: nil))
            try await cluster.eventually("the verdicts differ") { backends(manager) == 1 && backends(worker) == 0 }
            try await cluster.eventually("it is saved") { manager.node.driver.session?.record.servingEndpoints != nil }

            // From here on only the saved verdicts count.
            for (host, expected) in [(worker, 0), (manager, 1)] {
                host.prober.answer(.inconclusive("no descriptors"))
                await host.stop()
                host.network.applied.withLock { $0 = DesiredNetworking() }
                try await host.start()
                try await cluster.eventually("the port is back") { backends(host) != nil }
                #expect(backends(host) == expected)
            }
            worker.prober.answer(.passed)
            try await cluster.eventually("the address is back") { backends(worker) == 1 }
        }
    }
}
