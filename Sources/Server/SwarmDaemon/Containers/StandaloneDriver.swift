import BuildPlanning
import ClusterSecurity
import Dispatching
import FoundationEssentials
import Logging
import Ports
import SwarmCore
import SwarmModel
import SwarmNode

/// Steps the machine for standalone containers and local networks, and performs its effects.
@NodeLoop
final class StandaloneDriver {
    /// How long a client waits for a container's networks.
    static let requestTimeout: Duration = .seconds(60)

    weak var lifecycle: ClusterLifecycle?
    private(set) var machine = StandaloneMachine(subnet: AgentFacts.defaultLocalSubnet)
    /// This node's networks as they were when the agent was told of them.
    private var knownNetworks: [LocalNetwork] = []
    /// The writers of volumes that the agent was told of.
    private(set) var writers: [String: StandaloneWriter] = [:]
    /// The containers that are being started, and have been found to be no second server.
    private var admitted: Set<String> = []
    private let context: NodeContext
    private let driver: NodeDriver
    private let network: NetworkUpdater
    private let events: ContainerEvents
    private var cancelTimer: CancelTimer?
    private var waiters: [UInt64: CheckedContinuation<SwarmError?, Never>] = [:]
    private var lastTicket: UInt64 = 0
    /// The newest unsaved state of each container.
    private var unsaved: [String: StandaloneContainer] = [:]
    private var saving: Task<Void, Never>?
    private var attachments: [ContainerAttachment]?
    private var servingAttachments: Set<ObjectID> = []
    /// The members that are only a build's network.
    private var sandboxes: Set<String> = []

    init(_ context: NodeContext, _ driver: NodeDriver, _ network: NetworkUpdater, _ events: ContainerEvents) {
        (self.context, self.driver, self.network, self.events) = (context, driver, network, events)
    }

    private var networksFile: String { context.configuration.dataDirectory + "/networks.json" }

    // MARK: Starting

    /// Reads the local networks that an earlier swarmd saved, and chooses the default bridge's subnet.
    func loadNetworks() async throws(SwarmError) -> [LocalNetwork] {
        let networks = try readNetworks()
        knownNetworks = networks
        let host = context.ports.network
        let file = BridgeSubnetFile(dataDirectory: context.configuration.dataDirectory, logger: context.logger)
        machine = StandaloneMachine(
            subnet: file.choose(
                inUse: await host.subnet(ofNetwork: "bridge"),
                taken: host.hostRoutes() + networks.filter(\.hasSubnet).map(\.subnet)))
        return networks
    }

    private func readNetworks() throws(SwarmError) -> [LocalNetwork] {
        guard FileManager.default.fileExists(atPath: networksFile) else { return [] }
        do {
            return try JSONDecoder().decode([LocalNetwork].self, from: Data(contentsOf: URL(filePath: networksFile)))
        } catch {
            throw SwarmError(
                .internal, "\(networksFile) cannot be read; restore it, or remove it and create the networks again",
                cause: "\(error)")
        }
    }

    func adoptContainers(_ networks: [LocalNetwork]) async throws(SwarmError) {
        step(.found(try await context.runtime.containers(), networks))
        network.applyChanges()
    }

    /// What the agent needs to make the swarm's networks from this node's configurations.
    var configurations: AgentEvent {
        let occupied = knownNetworks.filter(\.hasSubnet).map(\.subnet) + context.ports.network.hostRoutes()
        return .configured(knownNetworks.filter(\.isConfiguration), occupied: occupied)
    }

    // MARK: Stepping

    func step(_ event: StandaloneEvent) {
        for effect in machine.receive(event, at: context.clock.now()) { perform(effect) }
        cancelTimer?()
        cancelTimer = machine.nextDeadline.map { deadline in
            context.clock.schedule(after: max(deadline - context.clock.now(), .milliseconds(1))) {
                self.step(.deadlineReached)
            }
        }
        // The machine knows no networks until it has adopted the stored ones.
        if machine.isReady, machine.networks != knownNetworks {
            knownNetworks = machine.networks
            driver.step(.agent(configurations))
        }
        if case let serving = machine.servingAttachments, serving != servingAttachments {
            servingAttachments = serving
            driver.step(.agent(.attached(serving)))
        }
        var writing: [String: StandaloneWriter] = [:]
        for member in machine.members.values where member.phase == .starting || member.phase == .running {
            if !member.writer.use.places.isEmpty || !member.writer.volumes.isEmpty {
                writing[member.name] = member.writer
            }
        }
        guard writing != writers else { return }
        writers = writing
        driver.step(.agent(.standaloneWriters(writing)))
    }

    /// The agent knows of the container by now, so it starts no such task meanwhile.
    private func requireNoSingleWriter(beside id: String) throws(SwarmError) {
        for volume in machine.members[id]?.writer.volumes ?? [] {
            guard let service = driver.machine?.agent.singleWriter(of: volume) else { continue }
            throw SwarmError(
                .conflict,
                "cannot write to volume \(volume): service \(service) has volume.single-writer. Mount it read-only, "
                    + "use `swarmctl service exec`, or scale the service to 0")
        }
    }

    /// As above, no task becomes a server for the same files meanwhile.
    private func requireNoOtherServer(beside id: String) async throws(SwarmError) {
        guard machine.members[id]?.writer.use.places.isEmpty == false else { return }
        let info: ContainerInfo = try await context.runtime.inspect(id)
        // A file server may be slow to answer.
        let writer: StandaloneWriter = await Task.detached {
            StandaloneWriter(info) { (try? FileManager.default.contentsOfDirectory(atPath: $0)) ?? [] }
        }.value
        let containers: [(name: String, use: DatabaseUse)] = machine.members.values
            .filter { $0.id != id && ($0.phase == .running || admitted.contains($0.id)) }
            .map { ("container \($0.name)", $0.writer.use) }
        if let refusal = writer.refusal(beside: (driver.machine?.agent.databaseUses ?? []) + containers) {
            throw SwarmError(.conflict, refusal)
        }
        admitted.insert(id)
    }

    /// Passes on the addresses that managers have given to this node's containers.
    func follow(_ attachments: [ContainerAttachment]?) {
        guard attachments != self.attachments else { return }
        self.attachments = attachments
        step(.attachments(attachments))
    }

    /// Sends an event with a ticket, and waits for the machine's answer.
    func request(_ event: (UInt64) -> StandaloneEvent) async throws(SwarmError) {
        lastTicket += 1
        let (ticket, event) = (lastTicket, event(lastTicket))
        let cancelTimeout = context.clock.schedule(after: Self.requestTimeout) {
            let message = "timed out waiting for the container's networks; see swarmd's log"
            self.waiters.removeValue(forKey: ticket)?.resume(returning: SwarmError(.deadlineExceeded, message))
        }
        let error = await withCheckedContinuation { continuation in
            waiters[ticket] = continuation
            step(event)
        }
        cancelTimeout()
        if let error { throw error }
    }

    /// Returns once the containers' changes so far are on disk.
    func awaitSaves() async { await saving?.value }

    func remove(_ id: String, keepsVolumes: Bool) async throws(SwarmError) {
        let info = try? await context.runtime.inspect(id)
        try await context.runtime.remove(id, force: true, keepsVolumes: keepsVolumes)
        unsaved[id] = nil
        // A container that removes itself may have been removed by a client at the same time.
        guard machine.members[id] != nil else { return }
        step(.removed(containerID: id))
        if let info { events.publish("destroy", info) }
    }

    func openSandbox(_ id: String, on network: String?, stack: String?, permit: BuildPermit) async throws(SwarmError) {
        sandboxes.insert(id)
        step(
            .created(
                BuildSandbox.container(id: id, on: network, stack: stack, permit: permit, at: context.clock.timestamp())
            ))
        try await request { .start(containerID: id, ticket: $0) }
    }

    func closeSandbox(_ id: String) {
        if sandboxes.remove(id) != nil { step(.removed(containerID: id)) }
    }

    // MARK: Effects

    private func perform(_ effect: StandaloneEffect) {
        let runtime = context.runtime
        switch effect {
        case .attach(let id, let attachment): Task { await attach(id, attachment) }
        case .detach(let attachment):
            Task {
                let isDone = (try? await askLeader(.detach(attachment: attachment))) != nil
                step(.detachAnswered(attachment: attachment, isDone: isDone))
            }
        case .applyNetworking(let version): network.setStandaloneVersion(version)
        case .start(let id, _) where sandboxes.contains(id): Task { step(.started(containerID: id, nil)) }
        case .save(let id, _) where sandboxes.contains(id), .tell(let id, _, _, _) where sandboxes.contains(id): break
        case .start(let id, let asked):
            let hosts = HostGateway.resolve(asked, to: context.facts.defaultAddress)
            Task {
                var failure: SwarmError?
                do throws(SwarmError) {
                    try requireNoSingleWriter(beside: id)
                    try await requireNoOtherServer(beside: id)
                    try await runtime.setHosts(id, hosts)
                    _ = try await runtime.start(id)
                } catch { failure = error }
                admitted.remove(id)
                step(.started(containerID: id, failure))
            }
        case .setHosts(let id, let asked):
            let hosts = HostGateway.resolve(asked, to: context.facts.defaultAddress)
            // A stopped container's file is written at its next start.
            Task { try? await runtime.setHosts(id, hosts) }
        case .remove(let id):
            Task {
                do throws(SwarmError) { try await remove(id, keepsVolumes: false) } catch {
                    context.logger.warning(
                        "failed to auto-remove a container",
                        metadata: ["container.id": "\(id)", "error": "\(error)"])
                }
            }
        case .save(let id, let state):
            unsaved[id] = state
            if saving == nil { saving = Task { await saveContainers() } }
        case .saveNetworks(let networks): save(networks)
        case .answer(let ticket, let error): waiters.removeValue(forKey: ticket)?.resume(returning: error)
        case .tell(let id, let name, let networkID, let isConnected):
            let local = machine.localNetwork(networkID)
            let shared = driver.machine?.agent.assignment?.networks.first { $0.id == networkID }
            let type = local.map { $0.driver ?? "bridge" } ?? shared?.spec.driverName ?? "overlay"
            context.events.publish(
                SwarmEvent(
                    type: "network", action: isConnected ? "connect" : "disconnect", actorID: networkID,
                    attributes: ["container": id, "name": name, "type": type], scope: local == nil ? "swarm" : "local",
                    time: context.clock.timestamp()))
        }
    }

    private func attach(_ id: String, _ attachment: AttachmentWish) async {
        let result: Result<ObjectID, SwarmError>
        do throws(SwarmError) {
            guard driver.session != nil else {
                // A node whose swarm is locked or restarting may find the network later.
                let code: SwarmError.Code = lifecycle?.state == .inactive ? .notFound : .unavailable
                throw SwarmError(code, "network \(attachment.network) not found")
            }
            switch try await askLeader(.attach(containerID: id, attachment)) {
            case .created(let created, _): result = .success(created)
            case .done: result = .failure(SwarmError(.internal, "the managers allocated no IP address"))
            }
        } catch { result = .failure(error) }
        step(.attachAnswered(containerID: id, network: attachment.network, result))
    }

    /// The only request that a worker may make.
    private func askLeader(_ request: AttachmentRequest) async throws(SwarmError) -> ControlResponse {
        let nodeID = driver.session?.record.nodeID ?? ""
        return try await driver.write { .request(ticket: $0, .attachment(nodeID: nodeID, request), freshTokens: nil) }
    }

    private func saveContainers() async {
        while let (id, state) = unsaved.popFirst() {
            do throws(SwarmError) { try await context.runtime.update(id, state) } catch {
                guard error.code != .notFound else { continue }
                context.logger.warning(
                    "failed to save a container's state", metadata: ["container.id": "\(id)", "error": "\(error)"])
            }
        }
        saving = nil
    }

    private func save(_ networks: [LocalNetwork]) {
        let (path, logger) = (networksFile, context.logger)
        context.files.save(path) {
            // Earlier releases expect a list, so each network carries the format version.
            let records = networks.map(Versioned.init)
            do { try ProtectedFile.replace(path, with: Array(JSONEncoder().encode(records))) } catch {
                logger.error(
                    "failed to save the local networks; a restart would lose them", metadata: ["error": "\(error)"])
            }
        }
    }
}
