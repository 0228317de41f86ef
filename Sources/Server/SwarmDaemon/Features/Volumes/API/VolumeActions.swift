import APITypes
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import VolumeEngines

/// Carries out one user's request about one volume: asks the nodes what the decision needs, then the leader.
struct VolumeActions: Sendable {
    private static let discardTimeout: Duration = .seconds(600)

    let api: NodeAPI
    let scope: VolumeScope
    let name: String

    func move(_ body: VolumeRequest) async throws(SwarmError) -> VolumeResponse {
        let node: ObjectID = try requiredNode(body)
        try await requireOwnership(on: node)
        try await trackIfNeeded()
        return try await submit(.move(volume: name, to: node))
    }

    func backup(_ body: VolumeRequest) async throws(SwarmError) -> VolumeResponse {
        let mode: BackupMode? = body.mode.flatMap(BackupMode.init)
        if let text = body.mode, mode == nil {
            throw SwarmError(.invalidArgument, "invalid mode \(text.debugDescription): use pause, stop or command")
        }
        let usesStaging: Bool? = body.staging.flatMap { Bool($0) }
        guard body.staging == nil || usesStaging != nil else {
            throw SwarmError(.invalidArgument, "Staging is true or false")
        }
        try await trackIfNeeded()
        var response: VolumeResponse = try await submit(
            .backup(volume: name, target: body.target, mode: mode, command: body.command, usesStaging: usesStaging))
        let primary: SwarmTask? = VolumeGroup(of: [name], in: scope.store).tasks.first { $0.role == .primary }
        if let primary, body.command == nil, mode ?? primary.options.effectiveBackupMode == .pause {
            response.warnings.append(
                "the backup pauses \(primary.displayName), which is the primary, and that can cause a failover. "
                    + "--mode stop hands the role over first, and --command interrupts nothing")
        }
        let begun: VolumeOperation? = try? await api.read().volumes.operation(id: response.operationID ?? "")
        let isThinned: Bool = begun?.volumes.contains { $0.keep != nil } == true
        if isThinned, begun?.backup?.extras?[name]?.includesThis == true {
            response.warnings.append(
                "this is an extra backup: backup.keep counts one of a deployer's backups in 24 hours, so the earlier "
                    + "snapshots that it has counted stay. An operator can remove them with `swarmctl volume forget`")
        }
        return response
    }

    func restore(_ body: VolumeRequest) async throws(SwarmError) -> VolumeResponse {
        guard body.copy == nil || body.snapshot == nil && body.target == nil && body.swarm == nil else {
            throw SwarmError(
                .invalidArgument, "an old copy is on a node: use --copy without --snapshot, --swarm and --target")
        }
        if let newName = body.newName { try VolumeAPIRoutes.check(name: newName) }
        let node: ObjectID? = try body.node.map(scope.node)
        _ = try scope.record(name)
        var (time, warnings): (Timestamp?, [String]) = (nil, [])
        let saved: VolumeScope.SavedData
        if let id = body.copy {
            let names: [String]? = scope.store.volumes[name]?.slot == nil ? [name] : nil
            let answers: NodeInventories = await NodeInventories.ask(scope.liveNodes, for: names, api.node.nodeCalls)
            saved = try scope.oldCopy(id, for: name, given: answers)
        } else {
            let found: SnapshotFinder.Found = try await SnapshotFinder(api).find(name, body, scope)
            let source = VolumeOperation.Restore(
                volume: found.snapshot.volume ?? name, target: found.target, snapshot: found.snapshot.id)
            saved = .init(source: source, stack: found.snapshot.stack, isDump: found.snapshot.isDump)
            (time, warnings) = (
                found.snapshot.time, found.warnings + [scope.store.doubt(about: found.snapshot)].compactMap(\.self)
            )
        }
        // Reading the repository takes a while, in which the destination may have got a record.
        let current = VolumeScope(scope.principal, try await api.read())
        let answers: NodeInventories = await NodeInventories.ask(
            current.liveNodes, for: [body.newName ?? name], api.node.nodeCalls)
        var response: VolumeResponse = try await submit(
            current.restore(saved, as: body.newName, on: node, given: answers))
        (response.snapshot, response.snapshotTime) = (saved.source.snapshot, time)
        response.warnings += warnings
        if saved.isDump {
            response.warnings.append("the snapshot holds a command's output: load it with the database's own client")
        }
        return response
    }

    func startEmpty(_ body: VolumeRequest) async throws(SwarmError) -> VolumeResponse {
        let node: ObjectID? = try body.node.map(scope.node)
        guard try scope.record(name) != nil else { throw VolumeScope.notFound(name) }
        if let node { try await requireOwnership(on: node) }
        return try await submit(.startEmpty(volume: name, node: node))
    }

    func adopt(_ body: VolumeRequest) async throws(SwarmError) -> VolumeResponse {
        let node: ObjectID = try requiredNode(body)
        let answers: NodeInventories = await ask([node])
        var response: VolumeResponse = try await submit(scope.adopt(name, on: node, given: answers))
        if answers.volumes[name]?.first?.item.isEmpty == true {
            response.warnings.append("volume \(name) is empty on node \(scope.hostname(node))")
        }
        return response
    }

    func cancel(_ body: VolumeRequest) async throws(SwarmError) -> VolumeResponse {
        let open: [VolumeOperation] = [
            scope.store.volumes.activeOperation(on: name), scope.store.volumes.activeVerification(of: name),
        ]
        .compactMap(\.self)
        guard let operation = open.first(where: \.isRequested) ?? open.first, scope.names(in: operation).contains(name)
        else {
            guard try scope.record(name) != nil else { throw VolumeScope.notFound(name) }
            throw SwarmError(.conflict, "volume \(name) has no move, backup, restore or verification in progress")
        }
        var response: VolumeResponse = try await submit(.cancel(operation: operation.id))
        response.operationID = operation.id
        return response
    }

    /// Returns the stack of the deleted copy.
    func discard(_ id: String) async throws(SwarmError) -> String? {
        let copy: VolumeScope.SavedData = try scope.oldCopy(id, of: name, given: await ask(scope.liveNodes))
        guard !scope.store.volumes.activeOperations.contains(where: { $0.restore?.oldCopy == id }) else {
            throw SwarmError(.conflict, "old copy \(id) of volume \(name) is being restored: wait until that has ended")
        }
        let node: ObjectID = copy.node ?? ""
        // The node answers false to a repeated call, and then the copy is gone as well.
        let result: Result<Bool, SwarmError> = await api.node.nodeCalls.call(
            VolumeCalls.discard, on: node, .init(volume: name, id: id), timeout: Self.discardTimeout)
        guard case .failure(let error) = result else { return copy.stack }
        throw SwarmError(
            error.code, "cannot delete old copy \(id) of volume \(name) on node \(scope.hostname(node))",
            cause: error.description)
    }

    private func trackIfNeeded() async throws(SwarmError) {
        guard try scope.record(name) == nil else { return }
        let command: VolumeCommand = try scope.track(name, given: await ask(scope.liveNodes))
        try await api.view.write(LeaderCommand.volume(command).request())
    }

    private func requireOwnership(on node: ObjectID) async throws(SwarmError) {
        guard scope.principal.stacks != nil else { return }
        _ = try scope.record(name)
        let answers: NodeInventories = await ask([node])
        try scope.requireAnswers(answers, about: name)
        try scope.requireOwnership(of: (answers.volumes[name] ?? []).map(\.item))
    }

    private func requiredNode(_ body: VolumeRequest) throws(SwarmError) -> ObjectID {
        guard let node = body.node else {
            throw SwarmError(.invalidArgument, "the body needs a Node: a host name or a node's ID")
        }
        return try scope.node(node)
    }

    private func ask(_ nodes: [ObjectID]) async -> NodeInventories {
        await NodeInventories.ask(nodes, for: [name], api.node.nodeCalls)
    }

    func submit(_ command: VolumeCommand) async throws(SwarmError) -> VolumeResponse {
        var response = VolumeResponse()
        let reply: CommandReply = try await api.perform(.volume(command), as: scope.principal)
        if case .operation(let id) = reply { response.operationID = id }
        return response
    }
}
