import CoreMetrics
import DNSServer
import LinuxNetwork
import LoadBalancer
import NameService
import Overlay
import SwarmCore
import SwarmNode
import Telemetry

/// The kernel's networks together with the embedded DNS server.
struct KernelContainerNetwork: ContainerNetwork {
    let kernel: KernelNetwork
    let resolvers: ContainerResolvers
    let encryptor: OverlayEncryptor
    let host = HostResolverFile()
    let connections = ConnectionCounter()
    let updates = Timer(
        "engine_daemon_network_actions_seconds", help: "Time that a change of the node's networks took.",
        labels: [("action", "update")])

    @NodeLoop func apply(
        _ networking: DesiredNetworking, _ names: NameSpaceView, onNamespace: @Sendable (String) -> Void
    ) async -> (containers: [String: String], ports: [PublishedPort.Key: String]) {
        let began = ContinuousClock.now
        defer { updates.record(began.duration(to: .now)) }
        // Names go before their addresses do, and a new namespace is served only once it exists.
        let isServed: Bool = resolvers.isServing(names)
        if !isServed { await resolvers.withdraw(allBut: names) }
        let encryptionFailure = await encryptor.prepare(for: networking)
        var report = await kernel.apply(networking, onNamespace: onNamespace)
        encryptor.didApply(networking, failed: report.networks.keys)
        if let encryptionFailure {
            for network in networking.networks.values where network.isEncrypted {
                report.networks[network.id] = "cannot encrypt network \(network.name): \(encryptionFailure)"
            }
        }
        var failures = report.sandboxes
        for (id, reason) in report.networks {
            for (container, sandbox) in networking.sandboxes
            where sandbox.interfaces.contains(where: { $0.networkID == id }) {
                failures[container] = failures[container] ?? reason
            }
        }
        if !isServed { failures.merge(await resolvers.serve(names)) { first, _ in first } }
        return (failures, report.ports)
    }

    func subnet(ofNetwork id: String) async -> IPv4Subnet? { await kernel.subnet(ofNetwork: id) }
    func makeParent(_ link: String) async throws(SwarmError) { try await kernel.makeParent(link) }
    func hostRoutes() -> [IPv4Subnet] { kernel.hostRoutes() }
    func hostResolver() -> ResolverConfiguration { host.read() }

    func busyConnections(inNamespace path: String, countsRecentClients: Bool) async throws(SwarmError) -> Int {
        try await connections.busyConnections(of: .namespace(path: path), countsRecentClients: countsRecentClients)
    }

    func busyConnections(ofProcesses pids: [Int], countsRecentClients: Bool) async throws(SwarmError) -> Int {
        try await connections.busyConnections(of: .processes(pids), countsRecentClients: countsRecentClients)
    }

    func canaryConnections() async throws(SwarmError) -> [String: CanaryConnections] {
        try await kernel.canaryConnections()
    }

    func addMetrics(to page: inout MetricsPage) async {
        await resolvers.keeper.synchronize()
        DNSMetrics.add(resolvers.keeper.recentCounts, to: &page)
    }

    func droppedQueries() -> (malformed: Int, refused: Int) {
        let counters = resolvers.keeper.recentCounts
        return (counters.malformed, counters.refused)
    }
}
