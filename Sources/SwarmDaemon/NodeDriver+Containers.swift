import ClusterSecurity
import ContainerdRuntime
import DNSServer
import Dispatching
import FoundationEssentials
import LinuxNetwork
import Logging
import Overlay
package import Ports
import Store
package import SwarmCore
package import SwarmModel
import SwarmNode

/// Containers that are no tasks, and networks of this node alone: the machine decides, this carries out.
extension NodeDriver {
    /// A user waits at most so long for a container's networks.
    static let standalonePatience: Duration = .seconds(60)
    /// Docker's grace before it kills.
    static let defaultGrace: Duration = .seconds(10)

    private var networksFile: String { configuration.dataDirectory + "/networks.json" }

    /// The networks of this node alone, as a former swarmd left them.
    func readNetworks() throws(SwarmError) -> [LocalNetwork] {
        guard let bytes = FileManager.default.contents(atPath: networksFile) else { return [] }
        do {
            return try JSONDecoder().decode([LocalNetwork].self, from: bytes)
        } catch {
            throw SwarmError(
                .internal, "\(networksFile) cannot be read; restore it, or remove it and make the networks anew",
                cause: "\(error)")
        }
    }

    /// Takes over what a former swarmd left.
    func takeUpContainers(_ networks: [LocalNetwork]) async throws(SwarmError) {
        stepContainers(.found(try await service.containers(), networks))
        if !isApplyingNetwork { applyNetwork() }
    }

    func stepContainers(_ event: StandaloneEvent) {
        for effect in standalone.receive(event, at: SystemClock.now()) { perform(effect) }
        standaloneTimer?.cancel()
        if let deadline = standalone.nextDeadline {
            standaloneTimer = Task {
                try? await Task.sleep(for: max(deadline - SystemClock.now(), .milliseconds(1)))
                guard !Task.isCancelled else { return }
                self.stepContainers(.deadlineReached)
            }
        }
        tellConfigurations()
        let serving = standalone.servingAttachments
        guard serving != servingAttachments else { return }
        servingAttachments = serving
        step(.agent(.attached(serving)))
    }

    private func tellConfigurations() {
        // Before it has read them, the machine knows none.
        guard standalone.isReady else { return }
        let known = standalone.networks.filter(\.isConfiguration)
        guard known != networkConfigurations else { return }
        networkConfigurations = known
        step(.agent(.configured(known)))
    }

    /// After every step of the node: what managers have given to its containers.
    func follow(_ attachments: [ContainerAttachment]?) {
        guard attachments != knownAttachments else { return }
        knownAttachments = attachments
        stepContainers(.attachments(attachments))
    }

    private func perform(_ effect: StandaloneEffect) {
        let service = self.service
        switch effect {
        case .attach(let id, let wish): Task { await self.attach(id, wish) }
        case .detach(let attachment):
            Task {
                let isDone = (try? await self.ask(.detach(attachment: attachment))) != nil
                self.stepContainers(.detachAnswered(attachment: attachment, isDone: isDone))
            }
        case .applyNetworking(let version):
            wantedStandaloneVersion = version
            if !isApplyingNetwork { applyNetwork() }
        case .start(let id, let asked):
            let hosts = HostGateway.resolve(asked, to: facts.defaultAddress)
            Task {
                var failure: SwarmError?
                do throws(SwarmError) {
                    try await service.setHosts(id, hosts)
                    _ = try await service.start(id)
                } catch { failure = error }
                self.stepContainers(.started(containerID: id, failure))
            }
        case .setHosts(let id, let asked):
            let hosts = HostGateway.resolve(asked, to: facts.defaultAddress)
            // An ended container's file is written anew at its next start.
            Task { try? await service.setHosts(id, hosts) }
        case .remove(let id):
            Task {
                do throws(SwarmError) { try await self.discardContainer(id, keepsVolumes: false) } catch {
                    self.logger.warning(
                        "a container that removes itself is still there",
                        metadata: ["container.id": "\(id)", "error": "\(error)"])
                }
            }
        case .save(let id, let wishes):
            pendingSaves[id] = wishes
            if saving == nil { saving = Task { await self.saveContainers() } }
        case .saveNetworks(let networks): save(networks)
        case .answer(let ticket, let error):
            standaloneWaiters.removeValue(forKey: ticket)?.resume(returning: error)
        case .tell(let id, let network, let networkID, let isConnected):
            let local = standalone.localNetwork(networkID)
            let shared = machine?.agent.assignment?.networks.first { $0.id == networkID }
            let driver = local.map { $0.driver ?? "bridge" } ?? shared?.spec.driverName ?? "overlay"
            hub.publish(
                SwarmEvent(
                    type: "network", action: isConnected ? "connect" : "disconnect", actorID: networkID,
                    attributes: ["container": id, "name": network, "type": driver],
                    scope: local == nil ? "swarm" : "local", time: SystemClock.timestamp()))
        }
    }

    private func attach(_ id: String, _ wish: AttachmentWish) async {
        let result: Result<ObjectID, SwarmError>
        do throws(SwarmError) {
            guard machine != nil else {
                let isAway = isLocked || interrupted != nil
                throw SwarmError(isAway ? .unavailable : .notFound, "network \(wish.network) not found")
            }
            switch try await ask(.attach(containerID: id, wish)) {
            case .created(let attachment, _): result = .success(attachment)
            case .done: result = .failure(SwarmError(.internal, "the managers gave no address"))
            }
        } catch { result = .failure(error) }
        stepContainers(.attachAnswered(containerID: id, network: wish.network, result))
    }

    /// Of the leader, wherever it is; workers may ask this much.
    private func ask(_ request: AttachmentRequest) async throws(SwarmError) -> ControlResponse {
        let nodeID = swarm?.record.nodeID ?? ""
        return try await write {
            .request(ticket: $0, .attachment(nodeID: nodeID, request), freshTokens: nil)
        }
    }

    private func saveContainers() async {
        while let (id, wishes) = pendingSaves.popFirst() {
            do throws(SwarmError) { try await service.update(id, wishes) } catch {
                guard error.code != .notFound else { continue }
                logger.warning(
                    "what is known of a container is not on disk",
                    metadata: ["container.id": "\(id)", "error": "\(error)"])
            }
        }
        saving = nil
    }

    /// Whoever answers a client waits for the files first.
    private func save(_ networks: [LocalNetwork]) {
        let (path, logger) = (networksFile, self.logger)
        files.save(path) {
            do {
                try ProtectedFile.replace(path, with: Array(JSONEncoder().encode(networks)))
            } catch {
                logger.error(
                    "this node's networks are not on disk: a restart would lose them",
                    metadata: ["error": "\(error)"])
            }
        }
    }

    /// Gives the machine a ticket and waits for its answer.
    private func askContainers(_ event: (UInt64) -> StandaloneEvent) async throws(SwarmError) {
        nextStandaloneTicket += 1
        let ticket = nextStandaloneTicket
        let made = event(ticket)
        let timeout = Task {
            try? await Task.sleep(for: Self.standalonePatience)
            let words = "the container's networks were not ready in time; look at swarmd's log"
            self.standaloneWaiters.removeValue(forKey: ticket)?.resume(
                returning: SwarmError(.deadlineExceeded, words))
        }
        let error = await withCheckedContinuation { continuation in
            standaloneWaiters[ticket] = continuation
            stepContainers(made)
        }
        timeout.cancel()
        if let error { throw error }
    }

    func publish(_ action: String, _ info: ContainerInfo, _ extra: [String: String] = [:]) {
        var attributes = info.shownLabels.merging(extra) { $1 }
        (attributes["name"], attributes["image"]) = (info.name, info.image)
        hub.publish(
            SwarmEvent(
                type: "container", action: action, actorID: info.id, attributes: attributes, scope: "local",
                time: SystemClock.timestamp()))
    }

    // MARK: What clients ask

    package func createContainer(_ request: ContainerRequest) async throws(SwarmError) {
        try await reserve(request.name)
        defer { reservedNames.remove(request.name) }
        try await service.create(request.inheriting(names.host.read()))
        let info = try await service.inspect(request.id)
        stepContainers(.created(info))
        publish("create", info)
    }

    /// The caller gives the name free again once a container has it.
    private func reserve(_ name: String) async throws(SwarmError) {
        let holder = try await service.containers().first { $0.name == name }
        if let holder {
            throw SwarmError(
                .conflict,
                "Conflict. The container name \"/\(name)\" is already in use by container \"\(holder.id)\". You have "
                    + "to remove (or rename) that container to be able to reuse that name.")
        }
        guard reservedNames.insert(name).inserted else {
            throw SwarmError(.conflict, "Conflict. The container name \"/\(name)\" is being taken just now.")
        }
    }

    /// A task's container belongs to its service, which brings another one instead.
    private func standaloneInfo(_ id: String) async throws(SwarmError) -> ContainerInfo {
        let info = try await service.inspect(id)
        guard info.request?.standalone != nil else {
            throw SwarmError(
                .conflict, "container \(info.name) is a task's: update or scale its service instead")
        }
        return info
    }

    package func startContainer(_ id: String) async throws(SwarmError) {
        let info = try await standaloneInfo(id)
        let mode = info.request?.standalone?.networkMode ?? ""
        if mode.hasPrefix("container:") {
            let target = try await service.inspect(String(mode.dropFirst("container:".count)))
            guard target.state == .running else {
                throw await refusal(
                    toStart: info, "cannot join network of a non running container: \(target.id)")
            }
        }
        // On a network of its user's making a link is a name like others, and may be there before who bears it.
        for link in info.request?.standalone?.host?.links ?? [] where ["default", "bridge"].contains(mode) {
            guard let target = try? await service.inspect(link.containerID), target.state == .running else {
                throw await refusal(
                    toStart: info,
                    "Cannot link to a non running container: /\(link.containerName) AS /\(info.name)/\(link.alias)")
            }
        }
        try await askContainers { .start(containerID: id, ticket: $0) }
    }

    /// Whoever runs it with --rm waits for it to be gone, even if it never ran.
    private func refusal(toStart info: ContainerInfo, _ words: String) async -> SwarmError {
        if info.request?.standalone?.removesItself == true {
            // A user can still remove what stays; why it does not start is what they must know.
            try? await discardContainer(info.id, keepsVolumes: false)
        }
        return SwarmError(.conflict, words)
    }

    /// Whoever ends a container must find the process of a start that is under way.
    func finishStart(of id: String) async {
        guard standalone.members[id]?.isBeingStarted == true else { return }
        // That start answers this one, too; why it fails is told to whoever asked for it.
        try? await askContainers { .start(containerID: id, ticket: $0) }
    }

    package func stopContainer(_ id: String, signal: String?, gracePeriod: Duration?) async throws(SwarmError) {
        // Before anything is changed by it.
        if let signal { _ = try SignalName.number(signal) }
        await finishStart(of: id)
        let info = try await service.inspect(id)
        guard let wishes = info.request?.standalone else {
            try await service.stop(id, signal: signal, gracePeriod: gracePeriod)
            return publish("stop", info)
        }
        stepContainers(.stopWanted(containerID: id, staysDown: true))
        try await end(info, wishes, signal, gracePeriod)
        publish("stop", info)
    }

    /// Stops it and has the machine know that at once.
    private func end(
        _ info: ContainerInfo, _ wishes: StandaloneContainer, _ signal: String?, _ gracePeriod: Duration?
    ) async throws(SwarmError) {
        let own = wishes.stopTimeout.map { $0 < 0 ? Duration.seconds(Int32.max) : .seconds(min($0, Int(Int32.max))) }
        if info.state == .paused { try? await service.unpause(info.id) }
        try await service.stop(info.id, signal: signal, gracePeriod: gracePeriod ?? own ?? Self.defaultGrace)
        // One that removes itself may be gone by now.
        guard let now = try? await service.inspect(info.id), now.state == .exited, let time = now.finishedAt
        else {
            return
        }
        stepContainers(.exited(containerID: info.id, code: now.exitCode ?? 137, at: time))
    }

    package func restartContainer(
        _ id: String, signal: String?, gracePeriod: Duration?
    ) async throws(SwarmError) {
        if let signal { _ = try SignalName.number(signal) }
        await finishStart(of: id)
        let info = try await service.inspect(id)
        guard let wishes = info.request?.standalone else {
            return try await service.stop(id, signal: signal, gracePeriod: gracePeriod)
        }
        stepContainers(.stopWanted(containerID: id, staysDown: false))
        if info.state == .running || info.state == .paused {
            try await end(info, wishes, signal, gracePeriod)
            publish("stop", info)
        }
        try await startContainer(id)
        publish("restart", info)
    }

    package func removeContainer(_ id: String, force: Bool, keepsVolumes: Bool) async throws(SwarmError) {
        let info = try await service.inspect(id)
        let isAlive = info.state == .running || info.state == .paused
        let willRun = isRestarting(info) || standalone.members[id]?.isBeingStarted == true
        guard force || !(isAlive || willRun) else { throw refusal(toRemove: info) }
        if isAlive { publish("kill", info, ["signal": "9"]) }
        guard info.request?.standalone != nil else {
            try await service.remove(id, force: force)
            return publish("destroy", info)
        }
        stepContainers(.stopWanted(containerID: id, staysDown: true))
        try await discardContainer(id, keepsVolumes: keepsVolumes)
    }

    private func refusal(toRemove info: ContainerInfo) -> SwarmError {
        let isPaused = info.state == .paused
        let state = isPaused ? "paused" : isRestarting(info) ? "restarting" : "running"
        let way = isPaused ? "Unpause and then stop" : "Stop"
        return SwarmError(
            .conflict,
            "You cannot remove a \(state) container \(info.id). \(way) the container before attempting removal or "
                + "force remove")
    }

    private func discardContainer(_ id: String, keepsVolumes: Bool) async throws(SwarmError) {
        let info = try? await service.inspect(id)
        try await service.remove(id, force: true, keepsVolumes: keepsVolumes)
        pendingSaves[id] = nil
        // One that removes itself at its end may have been removed by a user, too.
        guard standalone.members[id] != nil else { return }
        stepContainers(.removed(containerID: id))
        if let info { publish("destroy", info) }
    }

    package func renameContainer(_ id: String, to name: String) async throws(SwarmError) {
        let info = try await standaloneInfo(id)
        guard info.name != name else {
            throw SwarmError(.invalidArgument, "Renaming a container with the same name as its current name")
        }
        do throws(SwarmError) { try await reserve(name) } catch {
            throw SwarmError(error.code, "Error when allocating new name: \(error.message)", cause: error.cause)
        }
        defer { reservedNames.remove(name) }
        try await service.rename(id, to: name)
        stepContainers(.renamed(containerID: id, name))
        var renamed = info
        renamed.name = name
        publish("rename", renamed, ["oldName": "/" + info.name])
    }

    package func setRestartRule(_ id: String, _ rule: RestartRule) async throws(SwarmError) {
        _ = try await standaloneInfo(id)
        stepContainers(.restartRule(containerID: id, rule))
        // Whoever has the answer can rely on it, whatever becomes of swarmd.
        await saving?.value
    }

    package func removeLink(_ id: String, alias: String) async throws(SwarmError) {
        let info = try await standaloneInfo(id)
        guard standalone.hasLink(id, alias: alias) else {
            throw SwarmError(.notFound, "No such container: \(info.name)/\(alias)")
        }
        stepContainers(.linkRemoved(containerID: id, alias: alias))
    }

    package func connectContainer(_ id: String, _ endpoint: StandaloneEndpoint) async throws(SwarmError) {
        _ = try await standaloneInfo(id)
        try await askContainers { .connect(containerID: id, endpoint, ticket: $0) }
    }

    package func disconnectContainer(
        _ id: String, network: String, force: Bool
    ) async throws(SwarmError) {
        _ = try await standaloneInfo(id)
        try await askContainers { .disconnect(containerID: id, network: network, force: force, ticket: $0) }
    }

    package func isRestarting(_ info: ContainerInfo) -> Bool {
        guard info.state != .running, info.state != .paused else { return false }
        return standalone.members[info.id]?.isRestarting(after: info.exitCode) == true
    }

    // MARK: Networks of this node

    package func assignedTasks() -> [SwarmTask] { machine?.agent.assignedTasks ?? [] }
    package func assignedNetworks() -> [Network] { machine?.agent.assignment?.networks ?? [] }

    package func localNetworks() -> [LocalNetwork] { [standalone.bridge] + standalone.networks }

    package func createLocalNetwork(_ asked: LocalNetwork) async throws(SwarmError) -> String {
        // First, since it takes a while: what is found free below must still be so when the network is made.
        if let parent = asked.parent { try await network.makeParent(parent.link) }
        guard standalone.localNetwork(asked.name) == nil, snapshot().networks.named(asked.name) == nil else {
            throw SwarmError(.conflict, "network with name \(asked.name) already exists")
        }
        var made = asked
        if !asked.isConfiguration { try place(&made) }
        stepContainers(.networkMade(made))
        await files.finish()
        publishNetwork("create", made)
        return made.id
    }

    /// The names of those that networks of the swarm with tasks here are made from.
    private var sharedConfigurations: [String] {
        (machine?.agent.assignment?.networks ?? []).compactMap { $0.spec.configFrom?.network }
    }

    /// Gives it a subnet if it has none, and sees that what it has can be.
    private func place(_ made: inout LocalNetwork) throws(SwarmError) {
        let overlays = (machine?.agent.assignment?.networks ?? []).compactMap(\.subnet)
        if made.hasSubnet {
            // A configuration's subnet is free until a network is made from it.
            let shared = sharedConfigurations
            let present = standalone.networks.filter {
                $0.hasSubnet && (!$0.isConfiguration || shared.contains($0.name))
            }
            let own = [standalone.bridge.subnet] + present.map(\.subnet) + overlays
            guard !own.contains(where: { $0.overlaps(made.subnet) }) else {
                throw SwarmError(
                    .permissionDenied,
                    "invalid pool request: Pool overlaps with other one on this address space")
            }
        } else {
            let taken = overlays + snapshot().networks.sorted.compactMap(\.subnet) + network.hostRoutes()
            guard let free = standalone.freeSubnet(avoiding: taken) else {
                throw SwarmError(
                    .resourceExhausted,
                    "all predefined address pools have been fully subnetted: give a --subnet")
            }
            (made.subnet, made.gateway, made.hasChosenSubnet) = (free, LocalNetwork.noAddress, true)
        }
        made.settleGateway()
    }

    package func removeLocalNetwork(_ id: String) async throws(SwarmError) {
        guard let network = standalone.networks.first(where: { $0.id == id }) else {
            throw SwarmError(.notFound, "network \(id) not found")
        }
        guard !standalone.hasEndpoints(onNetwork: id) else {
            throw SwarmError(
                .permissionDenied,
                "error while removing network: network \(network.name) id \(id) has active endpoints")
        }
        let used = standalone.networks.compactMap(\.configuration) + sharedConfigurations
        guard !network.isConfiguration || !used.contains(network.name) else {
            throw SwarmError(
                .permissionDenied,
                "error while removing network: configuration network \"\(network.name)\" is in use")
        }
        stepContainers(.networkRemoved(id: id))
        await files.finish()
        // As in Docker, which tells of a configuration's beginning alone.
        if !network.isConfiguration { publishNetwork("destroy", network) }
    }

    private func publishNetwork(_ action: String, _ network: LocalNetwork) {
        hub.publish(
            SwarmEvent(
                type: "network", action: action, actorID: network.id,
                attributes: ["name": network.name, "type": network.driver ?? "bridge"], scope: "local",
                time: SystemClock.timestamp()))
    }
}
