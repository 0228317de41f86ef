import Diagnostics
import Dispatching
import EngineHTTP
import HostSystem
import NIOHTTP1
import NIOPosix
import Ports
import Reports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// `GET /swarmd/doctor`: checks the node from inside the daemon's namespaces.
enum DoctorRoute {
    /// The firewall is evaluated for packets from at most this many other nodes.
    private static let maximumPeers = 16
    private static let runtimeTimeout: Duration = .seconds(5)
    /// The client waits 30 s for the whole report.
    private static let trialTimeout: Duration = .seconds(18)

    static func add(to router: inout Router, _ api: NodeAPI) {
        router.on(.GET, "/swarmd/doctor", access: .operator) { request in
            let expiries = await ExpiryFeature.list(api, for: request.principal, ofAllNodes: false)
            var report = try await report(api, trialTimeout: trialTimeout)
            report.findings += expiries.findings
            return try .report(report)
        }
    }

    /// Leaves out the expiries, which a manager gathers from all nodes as one list.
    static func report(_ api: NodeAPI, trialTimeout: Duration) async throws -> DoctorReport {
        var (state, findings) = (await state(of: api), [Finding]())
        for feature in api.node.features { findings += await feature.diagnose(&state, api) }
        if state.runtimeError == nil {
            let trial = api.node.feature(DoctorFeature.self)?.trial
            let result = await RuntimeChecks.run(trial, on: api.node.context.runtime, within: trialTimeout)
            (state.trial, findings) = (result.outcome, findings + result.findings)
        }
        let daemon = state
        let configuration = api.node.context.configuration
        let images = daemon.runtimeError == nil ? (try? await api.images.images()) ?? [] : []
        findings += await exceptions(api, images: images.flatMap(\.repoDigests)).findings
        let host = try await NIOThreadPool.singleton.runIfActive {
            HostInspector.inspect(
                dataDirectory: configuration.dataDirectory, runDirectory: configuration.runDirectory,
                ports: Set(daemon.swarmPorts).union(daemon.publishedPorts.keys))
        }
        return DoctorReport(host, daemon).adding(findings)
    }

    @NodeLoop private static func exceptions(_ api: NodeAPI, images: [String]) -> TLSExceptions {
        let machine = api.node.driver.machine
        return TLSExceptions(
            configuration: api.node.context.configuration, images: images,
            tasks: machine?.agent.assignment.map { Array($0.tasks) } ?? [],
            store: machine?.isManager == true ? machine?.store : nil)
    }

    @NodeLoop private static func state(of api: NodeAPI) async -> DaemonState {
        let (node, driver) = (api.node, api.node.driver)
        var state = DaemonState()
        let local = api.localState()
        state.isLocked = node.isLocked
        state.isInSwarm = local.state != .inactive
        if node.lifecycle.state == .interrupted { state.swarmError = "the daemon failed to restore its swarm state" }
        if local.state == .error { state.swarmError = local.error }
        state.diskError = driver.diskError?.message
        state.startsContainerd = node.context.configuration.containerdSocket == nil
        state.gossipPort = node.context.configuration.gossipPort
        if let record = driver.session?.record {
            state.advertiseAddress = IPv4Address(HostAndPort.host(of: record.advertiseAddress))
            let port = record.listenAddress.split(separator: ":").last.flatMap { UInt16($0) }
            (state.managerPort, state.dataPathPort) = (port ?? state.managerPort, record.dataPathPort)
            state.peers = record.peers.prefix(maximumPeers).compactMap {
                IPv4Address(HostAndPort.host(of: $0.gossipAddress))
            }
        }
        if let machine = driver.machine { addObjects(of: machine, to: &state) }
        for network in node.networks.list() where network.driver ?? "bridge" == "bridge" {
            state.networks.append(DaemonState.Network(name: network.name, subnet: network.subnet, isOverlay: false))
        }
        state.runtimeError = await runtimeError(api.images)
        return state
    }

    private static func addObjects(of machine: NodeMachine, to state: inout DaemonState) {
        let assignment = machine.agent.assignment ?? Assignment(nodeID: machine.nodeID)
        let networks = machine.isManager ? machine.store.networks.sorted : assignment.networks
        for network in networks where network.spec.isOverlay {
            guard let subnet = network.subnet else { continue }
            state.networks.append(
                DaemonState.Network(name: network.spec.name, subnet: subnet, isIngress: network.spec.ingress == true))
        }
        let ingressPorts = assignment.services.map { ($0.name, $0.ports.filter { !$0.isHostMode }) }
        // On the host network a task's own process holds its ports.
        let tasks = assignment.tasks.filter { task in
            task.desiredState <= .complete && task.spec.networks?.contains { $0.target == "host" } != true
        }
        for (service, ports) in ingressPorts + tasks.map({ ($0.serviceName ?? "", $0.hostModePorts) }) {
            for port in ports {
                guard let number = port.publishedPort.flatMap({ UInt16(exactly: $0) }), number != 0 else { continue }
                state.publishedPorts[HostPort(number, port.effectiveProtocol)] = service
            }
        }
        let changes = assignment.tasks.lazy.map(\.updatedAt) + machine.store.nodes.sorted.map(\.updatedAt)
        state.latestChange = changes.max()
    }

    /// Lists the images, because containerd itself has to answer that.
    private static func runtimeError(_ store: any ImageStore) async -> String? {
        await withTaskGroup(of: String?.self) { group in
            group.addTask {
                do { _ = try await store.images() } catch { return "\(error)" }
                return nil
            }
            group.addTask {
                try? await Task.sleep(for: runtimeTimeout)
                return "no response within \(runtimeTimeout.components.seconds) s"
            }
            defer { group.cancelAll() }
            return await group.next() ?? nil
        }
    }
}
