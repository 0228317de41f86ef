import Diagnostics
import Dispatching
import DockerAPI
import LogGathering
import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Passes each of the API's calls to the part of the node that handles it.
struct NodeAPI: ControlPlane {
    let node: LocalNode
    let runtime: any ContainerRuntime
    let images: any ImageStore
    let volumes: any VolumeStore

    var view: NodeView { NodeView(node.driver) }
    var facts: NodeFacts { node.context.facts }
    func now() -> Timestamp { node.context.clock.timestamp() }
    func publish(_ event: SwarmEvent) {
        node.context.events.publish(event)
        guard event.type == "volume", event.action == "destroy" else { return }
        NodeLoop.enqueue { node.feature(VolumeFeature.self)?.volumeWasRemoved() }
    }
    func events(since: Timestamp?) -> AsyncStream<[SwarmEvent]> { node.context.events.events(since: since) }

    // MARK: The swarm

    /// A demoted manager still has the state of that time in memory.
    @NodeLoop func snapshot() -> ObjectStore { node.driver.isManager ? node.driver.store : ObjectStore() }
    func read() async throws(SwarmError) -> ObjectStore { try await node.driver.read() }
    func join(_ joining: SwarmJoining) async throws(SwarmError) { try await node.lifecycle.join(joining) }
    func unlock(_ key: String) async throws(SwarmError) { try await node.lifecycle.unlock(key) }
    func unlockKey() async throws(SwarmError) -> String { try await read().cluster?.unlockKey ?? "" }
    @NodeLoop func localState() -> LocalSwarmState { LocalSwarmState(node.lifecycle, node.driver) }

    func submit(_ request: ControlRequest, as principal: Principal) async throws(SwarmError) -> ControlResponse {
        let repinned = await ForcedUpdate(api: self).repinning(request, for: principal)
        let request: ControlRequest = repinned?.request ?? request
        var principal = principal
        for feature in node.features { principal = try await feature.willSubmit(request, as: principal) }
        if node.context.tracer != nil { principal = RequestTracer.addingSpan(to: principal) }
        switch request {
        case .initializeSwarm(let asked):
            let response = try await node.lifecycle.initialize(asked)
            try await node.settings.lockIfAsked(asked, as: principal)
            return response
        case .leaveSwarm(let force):
            try await node.lifecycle.leave(force: force)
            return .done
        case .updateSwarm(let version, let spec, let rotation):
            return try await node.settings.update(version: version, spec, rotation, as: principal)
        case .removeNode(let id, let force, let isWiped):
            return try await removeNode(id, force: force, isWiped: isWiped, as: principal)
        default:
            var warnings: [String] = try await review(request)
            if let repinned { warnings.append(repinned.notice) }
            let response = try await write(request, as: principal)
            if let spec = request.deployedSpec {
                for feature in node.features { warnings += await feature.warnings(about: spec, rehearsedIn: nil, self) }
                let pending: [PendingChange] = Exemptions(await snapshot(), for: principal).changes()
                if let warning = PendingChange.warning(pending) { warnings.append(warning) }
            }
            if case .created(let id, let others) = response { return .created(id, warnings: others + warnings) }
            guard !warnings.isEmpty, case .updateService(let id, _, _, _) = request else { return response }
            return .created(id, warnings: warnings)
        }
    }

    /// The checks that the leader cannot make. It returns warnings, and changes nothing.
    func review(_ request: ControlRequest) async throws(SwarmError) -> [String] {
        guard request.changesServiceSpec else { return [] }
        try await OwnHostPorts.check(request, on: node)
        var warnings: [String] = try await RollbackImageCheck(api: self).check(request).map { [$0] } ?? []
        if case .updateService(let id, _, _, _) = request, let new = request.deployedSpec, new.startsFirst {
            let store: ObjectStore = await snapshot()
            let old: ServiceSpec? = store.services[id]?.spec
            if let warning = old.flatMap({ TargetChange.warning(from: $0, to: new) }) {
                warnings.append(warning)
            }
        }
        return warnings
    }

    func write(_ request: ControlRequest, as principal: Principal) async throws(SwarmError) -> ControlResponse {
        for feature in node.features {
            if let response = try await feature.submit(request, as: principal) { return response }
        }
        return try await node.driver.write(needsManager: true) {
            .request(ticket: $0, request, freshTokens: nil, principal: principal)
        }
    }

    func measureCanary(of service: ObjectID, on nodes: [ObjectID]) async -> CanaryMeasurement {
        await CanaryCounts.collect(of: service, on: nodes, node.nodeCalls)
    }

    func gatherLogs(
        _ scope: LogScope, _ options: LogOptions, to deliver: @escaping @Sendable ([GatheredLine]) async throws -> Void
    ) async throws {
        try await node.logs.gather(scope, options, to: deliver)
    }

    func volumesNamedByServices(among names: [String]) async throws(SwarmError) -> [String] {
        try await node.feature(VolumeFeature.self)?.namedByServices(names) ?? []
    }

    // MARK: Containers

    func createContainer(_ request: ContainerRequest) async throws(SwarmError) {
        RequestNotes.note("container", name: request.name, id: request.id, labels: request.labels, image: request.image)
        RequestNotes.current?.change { $0.container = request.spec }
        try await node.containers.create(admit(request))
    }

    @NodeLoop func admit(_ request: ContainerRequest) async throws(SwarmError) -> ContainerRequest {
        var request = request
        for feature in node.features { request = try await feature.admit(request, images: images) }
        return request
    }

    func startContainer(_ id: String) async throws(SwarmError) { try await node.containers.start(id) }

    func stopContainer(_ id: String, signal: String?, gracePeriod: Duration?) async throws(SwarmError) {
        try await node.containers.stop(id, signal: signal, gracePeriod: gracePeriod)
    }

    func restartContainer(_ id: String, signal: String?, gracePeriod: Duration?) async throws(SwarmError) {
        try await node.containers.restart(id, signal: signal, gracePeriod: gracePeriod)
    }

    func killContainer(_ id: String, signal: String) async throws(SwarmError) {
        try await node.containers.kill(id, signal: signal)
    }

    func removeContainer(_ id: String, force: Bool, keepsVolumes: Bool) async throws(SwarmError) {
        try await node.containers.remove(id, force: force, keepsVolumes: keepsVolumes)
    }

    func renameContainer(_ id: String, to name: String) async throws(SwarmError) {
        try await node.containers.rename(id, to: name)
    }

    func setRestartRule(_ id: String, _ rule: RestartRule) async throws(SwarmError) {
        try await node.containers.setRestartRule(id, rule)
    }

    func removeLink(_ id: String, alias: String) async throws(SwarmError) {
        try await node.containers.removeLink(id, alias: alias)
    }

    func connectContainer(_ id: String, _ endpoint: StandaloneEndpoint) async throws(SwarmError) {
        try await node.containers.connect(id, endpoint)
    }

    func disconnectContainer(_ id: String, network: String, force: Bool) async throws(SwarmError) {
        try await node.containers.disconnect(id, network: network, force: force)
    }

    @NodeLoop func isRestarting(_ info: ContainerInfo) -> Bool { node.containers.isRestarting(info) }
    @NodeLoop func assignedTasks() -> [SwarmTask] { node.driver.machine?.agent.assignedTasks ?? [] }

    // MARK: Networks

    @NodeLoop func assignedNetworks() -> [Network] { node.networks.assigned }
    @NodeLoop func assignedServices() -> [ServiceEndpoints] {
        Array(node.driver.machine?.agent.assignment?.services ?? [])
    }
    @NodeLoop func localNetworks() -> [LocalNetwork] { node.networks.list() }
    func createLocalNetwork(_ asked: LocalNetwork) async throws(SwarmError) -> String {
        RequestNotes.note("network", name: asked.name, id: asked.id, labels: asked.labels)
        return try await node.networks.create(asked)
    }
    func removeLocalNetwork(_ id: String) async throws(SwarmError) { try await node.networks.remove(id) }
}

extension ControlRequest {
    fileprivate var deployedSpec: ServiceSpec? {
        switch self {
        case .createService(let spec, _): spec
        case .updateService(_, _, let spec, let options) where !options.rollback: spec
        default: nil
        }
    }

    var changesServiceSpec: Bool {
        switch self {
        case .createService, .updateService: true
        default: false
        }
    }
}

extension LocalSwarmState {
    @NodeLoop init(_ lifecycle: ClusterLifecycle, _ driver: NodeDriver) {
        self.init()
        if lifecycle.wasRemoved { error = SwarmText.removed }
        guard let session = driver.session, let machine = driver.machine else {
            if lifecycle.isChanging || lifecycle.state == .interrupted { state = .pending }
            if lifecycle.state == .locked { state = .locked }
            if let refusal = lifecycle.cloneRefusal { (state, error) = (.error, refusal.message) }
            return
        }
        let record = session.record
        let isConnected = machine.isManager || machine.session.session != nil || machine.session.assignment != nil
        state = isConnected ? .active : .pending
        (nodeID, isManager) = (record.nodeID, machine.isManager)
        nodeAddress = HostAndPort.host(of: record.advertiseAddress)
        var managers = machine.knownPeers.filter(\.isManager)
        if managers.isEmpty, !isManager { managers = record.peers.filter(\.isManager) }
        remoteManagers = managers.compactMap { peer in peer.addresses.first.map { (peer.nodeID, $0) } }
        if isManager { remoteManagers.append((record.nodeID, record.advertiseAddress)) }
        remoteManagers.sort { $0.nodeID < $1.nodeID }
        if let damage = session.damage { (state, error) = (.error, damage.message) }
    }
}
