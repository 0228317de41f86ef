package import Admission
package import Store
package import SwarmCore
package import SwarmModel

/// Turns one client request into store actions, or refuses it in Docker's words; nothing is half applied.
package struct RequestHandler {
    package var store: ObjectStore
    package var time: Timestamp
    /// This node's id.
    package var nodeID: ObjectID
    /// Fresh join-token secrets, drawn at the edge from the system's generator.
    package var freshTokens: JoinTokens?
    /// The caller, as authenticated by the manager that received the request.
    package var principal = Principal.daemon

    /// Nodes whose daemon does not answer, whatever became of their machine.
    package var unreachable: Set<ObjectID> = []
    /// Managers that vote in consensus, whatever comes of a change under way; nil when all of them are taken to.
    package var voters: Set<ObjectID>?
    /// Whether consensus still counts the vote of the node that is to be removed.
    var isTargetVoting = false
    /// A rehearsal gets all refusals that can be told, and judges harm to data for all its writes together.
    package var isRehearsed = false

    package init(store: ObjectStore, time: Timestamp, nodeID: ObjectID, freshTokens: JoinTokens? = nil) {
        (self.store, self.time, self.nodeID, self.freshTokens) = (store, time, nodeID, freshTokens)
    }

    package struct Outcome: Sendable {
        package var actions: [StoreAction]
        package var response: ControlResponse
        /// If a rehearsed request has any, its actions must not be applied.
        package var refusals: [(code: ChangeFinding.Code, error: SwarmError)] = []
    }

    package func handle(
        _ request: ControlRequest, using generator: inout some RandomNumberGenerator
    ) throws(SwarmError) -> Outcome {
        if let command = try LeaderCommand(request) {
            if let reason = command.refusal(of: principal) {
                throw SwarmError(.permissionDenied, "\(principal) cannot change the swarm: \(reason)")
            }
            let (actions, reply) = try perform(command, using: &generator)
            return Outcome(actions: actions, response: reply.response)
        }
        // Routes check the exact level. This stops a write from a route that was declared as read-only by mistake.
        guard principal.role > .viewer else {
            throw SwarmError(
                .permissionDenied,
                "\(principal) has the role \(principal.role.rawValue), which cannot change the swarm")
        }
        let admission = RequestAdmission(store: store, principal: principal)
        let warnings = try admission.admit(request)
        let counted = AutoscaledCount.settle(request, in: store)
        var outcome = try self.outcome(of: counted.request, using: &generator)
        outcome.warn(warnings + counted.warnings)
        try JobRequests(store: store, time: time, principal: principal).complete(&outcome, of: request)
        let returning = admission.returnToRunningTasks(request, outcome.actions)
        for check in OutcomeCheck.allCases {
            do throws(SwarmError) { try check.apply(to: &outcome, of: request, by: self, returning: returning) } catch {
                guard isRehearsed, !check.guardsLaterChecks else { throw error }
                outcome.refusals.append((check.code, error))
            }
        }
        return outcome
    }

    private func perform(
        _ command: LeaderCommand, using generator: inout some RandomNumberGenerator
    ) throws(SwarmError) -> ([StoreAction], CommandReply) {
        let quarantines = QuarantineChange(store: store, time: time, principal: principal)
        switch command {
        case .job(let command): return try JobRequests(store: store, time: time, principal: principal).perform(command)
        case .volume(let command):
            let id = Identifier.random(using: &generator)
            return try VolumeRequests(store: store, time: time, principal: principal, id: id).outcome(of: command)
        case .quarantine(let id, let asked): return (try quarantines.actions(for: id, asked), .done)
        case .release(let id): return (try quarantines.actions(for: id, nil), .done)
        case .place(let id, let asked):
            return (try PlacementChange(store: store, principal: principal).actions(for: id, asked), .done)
        case .scale(let id, let step):
            return (try ScalingChange(store: store, principal: principal).actions(for: id, step), .done)
        case .encryptLinks(let step): return (try step.actions(in: store), .done)
        case .confirmLevel: return (try StoreMigration(store).confirmation(), .done)
        case .rotateSecret(let id, let version, let spec):
            guard let secret = store.secrets[id] else { throw notFound("secret", id) }
            try requireVersion(version, secret.version)
            let actions = try SecretRotation(of: secret, in: store).actions(setting: spec.data ?? "", as: principal)
            try TunnelCheck(store: store, principal: principal).check(actions)
            return (actions, .done)
        }
    }

    private func outcome(
        of request: ControlRequest, using generator: inout some RandomNumberGenerator
    ) throws(SwarmError) -> Outcome {
        switch request {
        case .initializeSwarm, .leaveSwarm:
            throw SwarmError(.internal, "swarm init and leave must be sent to the node itself")
        case .updateSwarm(let version, let spec, let rotation):
            return try updateSwarm(version, spec, rotation)
        case .createService(let spec, let auth): return try createService(spec, auth, using: &generator)
        case .updateService(let id, let version, let spec, let options):
            return try updateService(id, version, spec, options)
        case .removeService(let id):
            guard let service = store.services[id] else { throw notFound("service", id) }
            try QuarantineChange(store: store, time: time, principal: principal).checkRemoval(of: service)
            return Outcome(actions: [.remove(.service, id)], response: .done)
        case .createNetwork(let spec): return try createNetwork(spec, using: &generator)
        case .removeNetwork(let id): return try removeNetwork(id)
        case .createSecret, .updateSecret, .removeSecret: return try secretRequest(request, using: &generator)
        case .createConfig, .updateConfig, .removeConfig: return try configRequest(request, using: &generator)
        case .updateNode(let id, let version, let spec): return try updateNode(id, version, spec)
        case .removeNode(let id, let force, let isWiped): return try removeNode(id, force: force, isWiped: isWiped)
        case .joinSwarm(let join): return try joinSwarm(join)
        case .attachment(let nodeID, let request): return try attachment(nodeID, request, using: &generator)
        case .resource(let request): return try request.outcome(in: store, using: &generator)
        }
    }

    func notFound(_ kind: String, _ id: String) -> SwarmError {
        SwarmError(.notFound, "\(kind) \(id) not found")
    }

    /// How an error names an object that the request did not name, and that the caller may be unable to see.
    func shown(_ kind: String, _ name: String, _ labels: [String: String]?) -> String {
        principal.covers(stack: labels?[StackLabel.namespace]) ? "\(kind) \(name)" : "a \(kind) outside your stacks"
    }

    private func shown(_ network: Network) -> String { shown("network", network.spec.name, network.spec.labels) }

    static func rpc(_ code: SwarmError.Code, _ text: String) -> SwarmError {
        let names: [SwarmError.Code: String] = [
            .invalidArgument: "InvalidArgument", .failedPrecondition: "FailedPrecondition",
            .conflict: "AlreadyExists", .unimplemented: "Unimplemented", .notFound: "NotFound",
            .permissionDenied: "PermissionDenied",
        ]
        return SwarmError(code, "rpc error: code = \(names[code] ?? "Unknown") desc = \(text)")
    }

    func requireVersion(_ asked: UInt64, _ stored: ObjectVersion) throws(SwarmError) {
        guard asked == stored.index else { throw Self.rpc(.outdatedVersion, "update out of sequence") }
    }

    // MARK: Swarm and nodes

    private func updateSwarm(
        _ version: UInt64, _ spec: ClusterSpec, _ rotation: SwarmRotation
    ) throws(SwarmError) -> Outcome {
        guard var cluster = store.cluster else { throw notFound("cluster", "default") }
        try requireVersion(version, cluster.version)
        try spec.validate()
        try LogDriverCheck.checkDefault(of: spec, replacing: cluster.spec)
        let asked = spec.caConfig ?? CAConfig()
        if let change = rotation.root {
            // After a lost manager, the tokens name the successor that this change gives up.
            if cluster.lostKeys != nil, let fresh = freshTokens, let successor = cluster.rootRotation?.certificate,
                successor != change.rotation?.certificate
            {
                cluster.joinTokens = fresh
            }
            cluster.change(root: change)
        } else if asked.asksForAnotherRoot(after: cluster.lastForcedRotation ?? 0) {
            throw SwarmError(.internal, "failed to rotate the CA: the manager generated no new CA; try again")
        }
        // Docker's Python library sends a spec of its own making, without this member.
        let taskDefaults: TaskDefaults? = spec.taskDefaults ?? cluster.spec.taskDefaults
        cluster.spec = spec.withDefaults()
        cluster.spec.taskDefaults = taskDefaults ?? TaskDefaults()
        // Keys are kept once, and not shown; what was asked for by number is not asked for again.
        cluster.spec.caConfig?.signingCACert = nil
        cluster.spec.caConfig?.signingCAKey = nil
        let forced = max(asked.forceRotate ?? 0, cluster.lastForcedRotation ?? 0)
        if forced > 0 {
            cluster.spec.caConfig?.forceRotate = forced
            cluster.lastForcedRotation = forced
        }
        if let fresh = freshTokens, let current = cluster.joinTokens {
            cluster.joinTokens = JoinTokens(
                worker: rotation.workerToken ? Self.rotated(current.worker, fresh.worker) : current.worker,
                manager: rotation.managerToken
                    ? Self.rotated(current.manager, fresh.manager) : current.manager)
        }
        if spec.encryptionConfig?.autoLockManagers == true {
            if cluster.unlockKey == nil || rotation.unlockKey { cluster.unlockKey = rotation.freshUnlockKey }
        } else {
            cluster.unlockKey = nil
        }
        return Outcome(actions: [.update(.cluster(cluster))], response: .done)
    }

    /// The old token with the fresh one's secret: the digest in front of it names the cluster, which stays the same.
    private static func rotated(_ token: String, _ fresh: String) -> String {
        var parts = token.split(separator: "-", omittingEmptySubsequences: false).map(String.init)
        guard let secret = fresh.split(separator: "-").last, parts.count > 1 else { return fresh }
        parts[parts.count - 1] = String(secret)
        return parts.joined(separator: "-")
    }

    private func updateNode(_ id: ObjectID, _ version: UInt64, _ spec: NodeSpec) throws(SwarmError) -> Outcome {
        guard var node = store.nodes[id] else { throw notFound("node", id) }
        // A node reports on itself at any time, as just after it has joined. Only another edit is a conflict.
        if !store.hasSameSpec(node, asVersion: version) { try requireVersion(version, node.version) }
        guard ["worker", "manager"].contains(spec.role) else {
            throw SwarmError(.invalidArgument, "invalid Role: \"\(spec.role)\"")
        }
        guard ["active", "pause", "drain"].contains(spec.availability) else {
            throw SwarmError(.invalidArgument, "invalid Availability: \"\(spec.availability)\"")
        }
        let managers = store.nodes.sorted.filter { $0.spec.role == "manager" }
        if node.spec.role == "manager" && spec.role == "worker" && managers.count == 1 {
            throw Self.rpc(
                .failedPrecondition,
                "attempting to demote the last manager of the swarm: promote another node first")
        }
        try checkRoleChange(of: node, to: spec.role, managers)
        if spec.role == "worker" { node.demote() }
        node.spec = spec
        return Outcome(actions: [.update(.node(node))], response: .done)
    }

    // MARK: Networks

    private func createNetwork(
        _ spec: NetworkSpec, using generator: inout some RandomNumberGenerator
    ) throws(SwarmError) -> Outcome {
        try spec.validate()
        guard store.networks.named(spec.name) == nil else {
            throw SwarmError(.conflict, "network with name \(spec.name) already exists")
        }
        if spec.isEncrypted, !spec.isOverlay {
            throw Self.rpc(
                .invalidArgument,
                "network \(spec.name) cannot be encrypted: only overlay networks can; use --driver overlay, or create "
                    + "it without --opt encrypted")
        }
        let subnets = (spec.ipamOptions?.configs ?? []).compactMap { IPv4Subnet($0.subnet ?? "") }
        guard subnets.count <= 1 else {
            throw Self.rpc(
                .invalidArgument,
                "network \(spec.name) cannot have \(subnets.count) subnets: an overlay network has one; use a larger "
                    + "one")
        }
        if spec.ingress == true, spec.attachable == true {
            throw Self.rpc(.invalidArgument, "ingress network cannot be attachable")
        }
        if spec.ingress == true, let present = store.networks.sorted.first(where: { $0.spec.ingress == true }) {
            throw Self.rpc(.conflict, "ingress network (\(present.id)) is already present")
        }
        try spec.validateOptions()
        if let number = spec.askedVNI, let other = store.networks.sorted.first(where: { $0.vni == number }) {
            throw SwarmError(
                .failedPrecondition,
                "VXLAN identifier \(number) is taken by \(shown(other)); choose another")
        }
        for configuration in spec.ipamOptions?.configs ?? [] {
            guard let text = configuration.subnet, let subnet = IPv4Subnet(text) else { continue }
            for other in store.networks.sorted {
                guard let taken = other.subnet, taken.overlaps(subnet) else { continue }
                let words = "Pool overlaps with other one on this address space"
                throw SwarmError(
                    .invalidArgument, "invalid pool request: \(words): \(text) and \(shown(other)) (\(taken))")
            }
        }
        var network = Network(id: Identifier.random(using: &generator))
        network.spec = spec
        if network.takesLinkSteps { network.linkEncryption = store.linkEncryption }
        if spec.isDualStack {
            network.ipv6Subnet = try IPv6Subnets(store.networks.sorted, shown: shown).claim(
                try DualStack.subnet(in: spec.ipamOptions?.configs ?? []), using: &generator)
        }
        return Outcome(actions: [.create(.network(network))], response: .created(network.id))
    }

    private func removeNetwork(_ id: ObjectID) throws(SwarmError) -> Outcome {
        guard let network = store.networks[id] else { throw notFound("network", id) }
        for service in network.spec.ingress == true ? store.services.sorted : store.services(onNetwork: id) {
            if network.spec.ingress == true && service.usesIngress {
                let text = "ingress network cannot be removed because service \(service.id) depends on it"
                throw Self.rpc(.failedPrecondition, text)
            }
            if service.networkTargets.contains(id) {
                let user = shown("service", service.id, service.spec.labels)
                throw Self.rpc(.failedPrecondition, "network \(id) is in use by \(user)")
            }
        }
        if let task = store.tasks(onNetwork: id).first(where: { !$0.status.state.isTerminal }) {
            let user = shown("task", task.id, task.serviceLabels)
            throw Self.rpc(.failedPrecondition, "network \(id) is in use by \(user)")
        }
        return Outcome(actions: [.remove(.network, id)], response: .done)
    }
}

extension Service {
    /// Whether any port is published on the routing mesh.
    package var usesIngress: Bool {
        (spec.endpointSpec?.ports ?? []).contains { ($0.publishMode ?? "ingress") == "ingress" }
    }

    /// The networks that the service's tasks join, by identifier.
    package var networkTargets: [ObjectID] {
        (spec.taskTemplate.networks ?? spec.networks ?? []).compactMap(\.target)
    }
}
