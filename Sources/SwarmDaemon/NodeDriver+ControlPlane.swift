import ClusterSecurity
import ContainerdRuntime
import Dispatching
import LibCrypto
package import Ports
import Store
package import SwarmCore
package import SwarmModel
package import SwarmNode

/// What the HTTP API asks of the node.
extension NodeDriver: ControlPlane {
    package nonisolated func submit(
        _ request: ControlRequest, as principal: Principal
    ) async throws(SwarmError) -> ControlResponse {
        switch request {
        case .initializeSwarm(let asked): try await initializeAndLock(asked, principal)
        case .leaveSwarm(let force): try await leave(force: force)
        case .updateSwarm(let version, let spec, let rotation):
            try await updateSwarm(version, spec, rotation, principal)
        default:
            try await write(needsManager: true) {
                .request(ticket: $0, request, freshTokens: nil, principal: principal)
            }
        }
    }

    /// A forced new cluster keeps its settings, except that it can be locked.
    private func initializeAndLock(
        _ asked: SwarmInitialization, _ principal: Principal
    ) async throws(SwarmError) -> ControlResponse {
        let response = try await initialize(asked)
        guard asked.forceNewCluster, asked.spec.encryptionConfig?.autoLockManagers == true,
            var cluster = try await read().cluster, cluster.spec.encryptionConfig?.autoLockManagers != true
        else { return response }
        cluster.spec.encryptionConfig = asked.spec.encryptionConfig
        do {
            _ = try await updateSwarm(
                cluster.version.index, cluster.spec,
                SwarmRotation(workerToken: false, managerToken: false, unlockKey: false), principal)
        } catch {
            throw SwarmError(
                error.code, "the new cluster runs but is not locked: run 'swarm update --autolock'",
                cause: error.description)
        }
        return response
    }

    private func updateSwarm(
        _ version: UInt64, _ spec: ClusterSpec, _ asked: SwarmRotation, _ principal: Principal
    ) async throws(SwarmError) -> ControlResponse {
        try requireManager()
        let tokens = try freshTokens()
        var rotation = asked
        rotation.freshUnlockKey = UnlockKey.generate().text
        rotation.root = try await rootChange(version: version, spec)
        let complete = ControlRequest.updateSwarm(version: version, spec, rotation)
        let response = try await write { .request(ticket: $0, complete, freshTokens: tokens, principal: principal) }
        // A follower learns a moment later what it has handed on.
        _ = try? await read()
        keepUnlockKey()
        await files.finish()
        return response
    }

    /// For a rotation; drawn here, since the machine has no secure generator.
    private func freshTokens() throws(SwarmError) -> JoinTokens? {
        guard let text = machine?.store.cluster?.tlsInfo.trustRoot,
            let root = try CertificateKeeping.certificates(text).first
        else { return nil }
        var generator = SecureRandom()
        let pair = JoinTokenPair(root: root, using: &generator)
        return JoinTokens(worker: pair.worker.text, manager: pair.manager.text)
    }

    package func localState() -> LocalSwarmState {
        var state = LocalSwarmState()
        if wasRemoved { state.error = SwarmText.removed }
        guard let record = swarm?.record, let machine else {
            if isChangingSwarm || interrupted != nil { state.state = .pending }
            if isLocked { state.state = .locked }
            return state
        }
        state.state =
            machine.isManager || machine.session.session != nil || machine.session.assignment != nil
            ? .active : .pending
        state.nodeID = record.nodeID
        state.nodeAddress = HostAndPort.host(of: record.advertiseAddress)
        state.isManager = machine.isManager
        var managers = knownPeers(machine).filter(\.isManager)
        if managers.isEmpty, !machine.isManager { managers = record.peers.filter(\.isManager) }
        state.remoteManagers = managers.compactMap { peer in peer.addresses.first.map { (peer.nodeID, $0) } }
        if machine.isManager { state.remoteManagers.append((record.nodeID, record.advertiseAddress)) }
        state.remoteManagers.sort { $0.nodeID < $1.nodeID }
        if let damage { (state.state, state.error) = (.error, damage.message) }
        return state
    }

    package func events(since: Timestamp?) -> AsyncStream<[SwarmEvent]> { hub.events(since: since) }
    package nonisolated var runtime: any ContainerRuntime { service }
    package nonisolated var volumes: any VolumeStore { service }
    package nonisolated var images: any ImageStore { LocalImages.make(service) }
    package nonisolated func now() -> Timestamp { SystemClock.timestamp() }
    package func publish(_ event: SwarmEvent) { hub.publish(event) }

    /// One event for each object that a commit touched, in Docker's words; tasks have none.
    func publish(_ commit: Commit) {
        tellLogWatchers(of: commit)
        for change in commit.changes {
            switch change.after ?? change.before {
            case .cluster: keepUnlockKey()
            case .task, .resource, nil: break
            case .service, .node, .network, .secret, .config: hub.publish(.change(change, commit.time))
            }
        }
    }

    /// - Returns: ends once everybody has been told.
    func publishContainer(_ event: ContainerEvent) -> Task<Void, Never> {
        let service = self.service
        let hub = self.hub
        // What happened first is told first, however long looking a container up takes.
        let earlier = lastPublished
        let told = Task {
            await earlier?.value
            let (id, action, extra): (String, String, [String: String])
            switch event {
            case .started(let container, _): (id, action, extra) = (container, "start", [:])
            case .exited(let container, let code, _, _):
                (id, action, extra) = (container, "die", ["exitCode": String(code)])
            case .signalled(let container, let signal):
                (id, action, extra) = (container, "kill", ["signal": String(signal)])
            case .execEnded(let container, let exec, let code):
                (id, action, extra) = (container, "exec_die", ["execID": exec, "exitCode": String(code)])
            case .health(let container, let status, _):
                (id, action, extra) = (container, "health_status: \(status.rawValue)", [:])
            case .runtimeRestarted: return
            }
            var attributes = extra
            if let info = try? await service.inspect(id) {
                attributes.merge(info.shownLabels) { first, _ in first }
                attributes["name"] = info.name
                attributes["image"] = info.image
            }
            hub.publish(
                SwarmEvent(
                    type: "container", action: action, actorID: id, attributes: attributes, scope: "local",
                    time: SystemClock.timestamp()))
        }
        lastPublished = told
        return told
    }
}
