import ClusterSecurity
import FoundationEssentials
import Logging
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@testable import SwarmDaemon

/// Whole nodes on ports in memory. Only their records and keys are real files, in a temporary directory.
@NodeLoop
final class MemoryCluster {
    /// A machine, and the daemon that runs on it now.
    @NodeLoop final class Host {
        let address: String
        let storage = MemoryLogStorage()
        let network = MemoryNetwork()
        let runtime: MemoryRuntime
        let prober = MemoryProber()
        private(set) var node: LocalNode
        private let makeNode: @NodeLoop () -> LocalNode
        private var jobs: [Task<Void, Never>] = []

        fileprivate init(_ number: Int, in cluster: MemoryCluster) throws {
            let directory = "\(cluster.directory)/\(number)"
            try StateDirectory.make(directory)
            (address, runtime) = ("192.0.2.\(number)", MemoryRuntime(cluster.clock, directory: directory))
            let configuration = try DaemonConfiguration(
                arguments: ["--data-dir", directory], environment: [:], fileText: nil)
            var facts = NodeFacts()
            (facts.hostname, facts.defaultAddress, facts.cpuCount) = ("node\(number)", address, 2)
            let ports = NodePorts(
                clock: cluster.clock, storage: storage,
                peers: MemoryPeerNetwork(host: address, network: cluster.network),
                network: network, runtime: runtime, prober: prober,
                terminate: { Issue.record("node \(number) exited") })
            var logger = Logger(label: facts.hostname)
            logger.logLevel = .critical
            let context = NodeContext(configuration: configuration, facts: facts, ports: ports, logger: logger)
            makeNode = { LocalNode(context) }
            node = makeNode()
        }

        var identity: NodeIdentity? { node.driver.session?.identity }
        var state: LocalSwarmState { LocalSwarmState(node.lifecycle, node.driver) }
        var keysOnDisk: IdentityStore { IdentityStore(directory: node.context.paths.certificates) }

        func start() async throws {
            let node = makeNode()
            self.node = node
            let events = try await node.start()
            jobs = [Task { await node.follow(events) }, Task { await node.maintain() }]
        }

        /// Ends the daemon without a word to its peers.
        func stop() async {
            for job in jobs { job.cancel() }
            let session = node.driver.session
            node.driver.detach()
            await session?.close()
        }
    }

    let clock = ManualClock()
    private(set) var hosts: [Host] = []
    let network: MemorySwitch
    private let directory = FileManager.default.temporaryDirectory.path + "/swarmd-test-\(UUID())"

    private init() { network = MemorySwitch(clock) }

    /// Runs `body` on a swarm of so many nodes, managers first, while time passes up to 50 times faster than it would.
    static func with(
        managers: Int, workers: Int = 0, spare: Int = 0, _ body: @NodeLoop (MemoryCluster) async throws -> Void
    ) async throws {
        let cluster = MemoryCluster()
        let ticker = Task {
            while (try? await Task.sleep(for: .milliseconds(1))) != nil { cluster.clock.advance(by: .milliseconds(50)) }
        }
        var failure: (any Error)?
        do {
            try await cluster.form(managers: managers, workers: workers, spare: spare)
            try await body(cluster)
        } catch { failure = error }
        for host in cluster.hosts { await host.stop() }
        ticker.cancel()
        try FileManager.default.removeItem(atPath: cluster.directory)
        if let failure { throw failure }
    }

    private func form(managers: Int, workers: Int, spare: Int) async throws {
        hosts = try (1...managers + workers + spare).map { try Host($0, in: self) }
        for host in hosts { try await host.start() }
        _ = try await hosts[0].node.lifecycle.initialize(
            SwarmInitialization(listenAddress: "0.0.0.0:2377", advertiseAddress: hosts[0].address))
        let tokens = try #require(try await object.joinTokens)
        for index in 1..<managers + workers {
            try await join(hosts[index], token: index < managers ? tokens.manager : tokens.worker)
        }
        // Until then a node has not saved its peers, and could not find them after a restart.
        try await eventually("all nodes know each other") {
            hosts.prefix(managers + workers).allSatisfy { host in
                let peers = host.node.driver.session?.record.peers ?? []
                return peers.count == managers + workers - 1
                    && peers.count(where: \.isManager) == managers - (host.node.driver.isManager ? 1 : 0)
            }
        }
    }

    func join(_ host: Host, token: String) async throws(SwarmError) {
        try await host.node.lifecycle.join(
            SwarmJoining(listenAddress: "0.0.0.0:2377", remoteAddresses: [hosts[0].address], joinToken: token))
    }

    /// The swarm object, as the first manager reads it.
    var object: Cluster {
        get async throws { try #require(try await hosts[0].node.driver.read().cluster) }
    }

    @discardableResult
    func submit(_ request: ControlRequest) async throws(SwarmError) -> ControlResponse {
        try await hosts[0].node.driver.write(needsManager: true) { .request(ticket: $0, request, freshTokens: nil) }
    }

    func updateSwarm(_ rotation: SwarmRotation = SwarmRotation(), _ change: (inout ClusterSpec) -> Void) async throws {
        var cluster = try await object
        change(&cluster.spec)
        _ = try await hosts[0].node.settings.update(version: cluster.version.index, cluster.spec, rotation, as: .daemon)
    }

    /// Waits for up to 20 minutes of the cluster's time.
    func eventually(
        _ what: Comment, sourceLocation: SourceLocation = #_sourceLocation, _ condition: () -> Bool
    ) async throws {
        let deadline = clock.now() + .seconds(1200)
        while !condition(), clock.now() < deadline { _ = await clock.sleep(for: .milliseconds(100)) }
        try #require(condition(), what, sourceLocation: sourceLocation)
    }
}
