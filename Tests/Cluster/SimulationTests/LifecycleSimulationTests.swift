import Simulation
import Testing

@Suite struct LifecycleSimulationTests {
    @Test func `no failure or crash during init, join, unlock or leave loses a swarm or leaves half of one`() {
        for seed in UInt64(1)...500 {
            #expect(throws: Never.self, "seed \(seed)") { try LifecycleSimulation.run(seed: seed) }
        }
    }

    @Test func `certificates and unlock keys follow the swarm through outages and restarts`() {
        for seed in UInt64(1)...100 {
            #expect(throws: Never.self, "seed \(seed)") { try CertificateSimulation.run(seed: seed) }
        }
    }
}
