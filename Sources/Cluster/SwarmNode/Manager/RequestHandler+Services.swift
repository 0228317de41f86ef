import Admission
import Allocation
import Dispatching
import Jobs
import Orchestration
import Store
import SwarmCore
import SwarmModel

extension RequestHandler {
    func createService(
        _ asked: ServiceSpec, _ auth: String?, using generator: inout some RandomNumberGenerator
    ) throws(SwarmError) -> Outcome {
        var spec = try normalized(asked)
        if spec.name.isEmpty { spec.name = RandomName.next(using: &generator) }
        try spec.validate()
        try spec.checkListLimits(replacing: store.parent(of: spec)?.spec)
        try OptionValidation.check(spec, stored: [])
        let action: ServiceAction? = spec.takeAction(stored: nil)
        guard action == nil || action == .skipRelease else { throw CanaryTransition.nothingToPromote(spec.name) }
        let release = ReleaseTransition(old: nil, store: store, time: time)
        try release.check(spec)
        try TaskTemplate.check(spec)
        try checkReferences(of: spec, excluding: nil)
        guard store.services.named(spec.name) == nil else {
            throw Self.rpc(
                .conflict, "name conflicts with an existing object: service \(spec.name) already exists")
        }
        var service = Service(id: Identifier.random(using: &generator))
        service.spec = spec
        service.endpoint = Endpoint()
        service.registryAuth = LoginScope.bind(auth, to: spec)
        service.chooseInterfaceOrder(after: nil)
        release.apply(to: &service, isSkipped: action == .skipRelease)
        service.recordChange(after: nil, by: principal.author, at: time, sources: principal.protectionSources)
        if spec.mode.replicatedJob != nil || spec.mode.globalJob != nil {
            service.jobStatus = JobStatus(jobIteration: ObjectVersion(index: 0), lastExecution: time)
        }
        var forecast = AddressForecast(for: service, in: StoreDraft(store, maximumActions: 0))
        let response = ControlResponse.created(service.id, warnings: forecast.creationWarnings())
        return Outcome(actions: [.create(.service(service))], response: response)
    }

    func updateService(
        _ id: ObjectID, _ version: UInt64, _ asked: ServiceSpec, _ options: ServiceUpdateOptions
    ) throws(SwarmError) -> Outcome {
        guard var service = store.services[id] else { throw notFound("service", id) }
        let auth = LoginScope.bind(try registryAuth(after: service, options), to: asked)
        if ScheduledJob(service)?.hasSameSpec(asVersion: version) != true {
            try requireVersion(version, service.version)
        }
        // Whatever changes about a job, it runs again. `JobRequests` exempts scheduled jobs.
        if service.spec.isJob {
            let iteration = service.jobStatus?.jobIteration.index ?? 0
            service.jobStatus = JobStatus(jobIteration: ObjectVersion(index: iteration + 1), lastExecution: time)
        }
        if options.rollback {
            guard let previous = service.previousSpec else {
                throw Self.rpc(.failedPrecondition, "service \(id) does not have a previous spec")
            }
            // Another stack may have published one of the ports since.
            if principal.stacks != nil { try checkConflicts(of: previous.endpointSpec?.ports ?? [], excluding: id) }
            return rollBack(service, to: previous, auth, revision: nil)
        }
        if let revision = options.revision { try store.checkReferences(ofRevision: revision, asked) }
        var spec = try normalized(asked)
        try spec.validate()
        // A service may always return to the size that it has had.
        if options.revision == nil, (try? spec.checkListLimits(replacing: service.previousSpec)) == nil {
            try spec.checkListLimits(replacing: service.spec)
        }
        try OptionValidation.check(spec, stored: [service.spec, service.previousSpec].compactMap(\.self))
        let action = spec.takeAction(stored: service.spec)
        try TaskTemplate.check(spec)
        // Tasks are made from their template: a change beside it would reach none.
        guard (spec.networks ?? []) == (service.spec.networks ?? [])
            || (spec.taskTemplate.networks ?? []) != (service.spec.taskTemplate.networks ?? [])
        else { throw Self.rpc(.unimplemented, "networks must be migrated to TaskSpec before being changed") }
        guard spec.name == service.spec.name else {
            throw Self.rpc(.unimplemented, "renaming services is not supported")
        }
        guard spec.mode.kind == service.spec.mode.kind else {
            throw Self.rpc(.unimplemented, "service mode change is not allowed")
        }
        try checkReferences(of: spec, excluding: id)
        keepSpelling(of: service.spec, in: &spec)
        if let revision = options.revision { return rollBack(service, to: spec, auth, revision: revision) }
        let release = ReleaseTransition(old: service, store: store, time: time)
        try release.check(spec)
        var updated = try CanaryTransition(old: service, store: store, time: time)
            .service(with: spec, registryAuth: auth, action: action == .retry || action == .skipRelease ? nil : action)
        release.apply(to: &updated, isSkipped: action == .skipRelease)
        updated.chooseInterfaceOrder(after: service.spec)
        if let previous = updated.previousSpec, !previous.hasSameTasks(as: updated.spec) {
            updated.previousSpec = StandingPolicy.keepingProtections(of: updated.spec, in: previous)
        }
        updated.recordChange(after: service, by: principal.author, at: time, sources: principal.protectionSources)
        return Outcome(actions: [.update(.service(updated))], response: .done)
    }

    /// Keeps the stored spelling in the cases where the tasks alone would not show that the new one means the same.
    private func keepSpelling(of stored: ServiceSpec, in spec: inout ServiceSpec) {
        let logDriver = stored.taskTemplate.logDriver
        if store.cluster?.spec.taskDefaults?.logDriver == nil, spec.taskTemplate.logDriver.canonical == nil,
            logDriver.canonical == nil
        {
            spec.taskTemplate.logDriver = logDriver
        }
        // A leader of release 0.5 compares the text, and so does the digest of a long list of ports.
        if !store.hasUpgradedNodes || stored.endpointSpec?.taskCopy.isSummary == true { spec.adoptSpelling(of: stored) }
    }

    /// A rollback skips a canary's steps. This one write also takes all traffic from a canary that is running.
    private func rollBack(_ old: Service, to spec: ServiceSpec, _ auth: String?, revision: Int?) -> Outcome {
        var service = old
        (service.spec, service.previousSpec, service.canary) = (spec, old.spec, nil)
        service.spec.keepAutoscaledCount(of: old.spec)
        (service.registryAuth, service.previousRegistryAuth) = (auth, old.registryAuth)
        let message = "manually requested rollback" + (revision.map { " to revision \($0)" } ?? "")
        // No updater would ever end a job's.
        service.updateStatus =
            spec.isJob ? nil : UpdateStatus(state: "rollback_started", startedAt: time, message: message)
        ReleaseTransition(old: old, store: store, time: time).apply(to: &service, isSkipped: true)
        service.recordChange(after: old, by: principal.author, at: time, isRollback: true, revision: revision)
        return Outcome(actions: [.update(.service(service))], response: .done)
    }

    /// The credential that images are pulled with after an update.
    private func registryAuth(
        after service: Service, _ options: ServiceUpdateOptions
    ) throws(SwarmError) -> String? {
        // What is taken back brings its credential along, whatever the client says.
        if options.rollback { return service.previousRegistryAuth ?? service.registryAuth }
        if let auth = options.registryAuth, !auth.isEmpty { return auth }
        guard options.registryAuthFrom == "previous-spec" else { return service.registryAuth }
        guard service.previousSpec != nil else {
            throw SwarmError(.unknown, "service does not have a previous spec")
        }
        return service.previousRegistryAuth ?? service.registryAuth
    }

    /// The spec as Docker's engine stores it: networks by identifier, the runtime and mode written out.
    private func normalized(_ asked: ServiceSpec) throws(SwarmError) -> ServiceSpec {
        var spec = asked
        guard spec.taskTemplate != TaskSpec() else {
            throw SwarmError(.invalidArgument, "mismatched Runtime and *Spec fields")
        }
        if spec.mode == ServiceMode() { spec.mode = ServiceMode(replicated: ReplicatedMode()) }
        if spec.mode.replicated != nil && spec.mode.replicated?.replicas == nil {
            spec.mode.replicated = ReplicatedMode(replicas: spec.isExternal ? 0 : 1)
        }
        if spec.mode.replicatedJob != nil {
            // Clients read both numbers without looking whether they are there.
            spec.mode.replicatedJob = ReplicatedJobMode(
                maxConcurrent: spec.maxConcurrent, totalCompletions: spec.totalCompletions)
        }
        spec.writeOutTaskDefaults()
        spec.taskTemplate.networks = try resolved(spec.taskTemplate.networks)
        spec.networks = try resolved(spec.networks)
        return spec
    }

    private func resolved(_ networks: [NetworkAttachmentConfig]?) throws(SwarmError)
        -> [NetworkAttachmentConfig]?
    {
        guard let networks else { return nil }
        var result: [NetworkAttachmentConfig] = []
        for attachment in networks {
            let target = attachment.target ?? ""
            var attachment = attachment
            if let name = PredefinedNetwork.name(target) {
                attachment.target = name
            } else {
                guard let network = store.networks[target] ?? store.networks.named(target) else {
                    if target == "docker_gwbridge" {
                        let text =
                            "The network \(target) cannot be used with services. Only networks scoped to the swarm "
                            + "can be used, such as those created with the overlay driver."
                        throw SwarmError(.permissionDenied, text)
                    }
                    throw SwarmError(.unknown, "network \(target) not found")
                }
                if network.spec.ingress == true {
                    let name = network.spec.name
                    let text = "Service cannot be explicitly attached to the ingress network \"\(name)\""
                    throw Self.rpc(.invalidArgument, text)
                }
                attachment.target = network.id
            }
            result.append(attachment)
        }
        return result
    }

    /// Refuses references to what does not exist and ports that another service holds.
    private func checkReferences(of spec: ServiceSpec, excluding id: ObjectID?) throws(SwarmError) {
        try ExternalNetworkCheck.check(spec, in: store)
        let container = spec.taskTemplate.containerSpec
        let secrets = (container?.secrets ?? []).filter { store.secrets[$0.secretID] == nil }.map(
            \.secretName)
        if !secrets.isEmpty {
            throw Self.rpc(
                .invalidArgument,
                "secret\(secrets.count > 1 ? "s" : "") not found: \(secrets.joined(separator: ", "))")
        }
        let configs = (container?.configs ?? []).filter { store.configs[$0.configID] == nil }.map(
            \.configName)
        if !configs.isEmpty {
            throw Self.rpc(
                .invalidArgument,
                "config\(configs.count > 1 ? "s" : "") not found: \(configs.joined(separator: ", "))")
        }
        let ports = spec.endpointSpec?.ports ?? []
        if ports.contains(where: { ($0.publishMode ?? "ingress") == "ingress" }),
            store.ingressNetwork == nil
        {
            throw Self.rpc(
                .failedPrecondition, "service needs ingress network, but no ingress network is present")
        }
        try checkConflicts(of: ports, excluding: id)
    }

    private func checkConflicts(of ports: [PortConfig], excluding id: ObjectID?) throws(SwarmError) {
        if let conflict = PortConflict.first(among: ports, in: store, excluding: id) {
            throw Self.rpc(.invalidArgument, conflict.message(shown: shown))
        }
    }
}

extension ServiceMode {
    /// Which of the four modes this is.
    package var kind: String {
        if replicatedJob != nil { return "replicated-job" }
        if globalJob != nil { return "global-job" }
        return global != nil ? "global" : "replicated"
    }
}

/// Names for services that were given none.
enum RandomName {
    private static let adjectives = [
        "bold", "brave", "bright", "calm", "clever", "crisp", "eager", "fair", "gentle", "happy", "jolly",
        "keen",
        "kind", "lively", "lucid", "merry", "nimble", "proud", "quick", "quiet", "sharp", "steady", "sunny",
        "swift",
        "tidy", "vivid", "warm", "wise", "witty", "zealous",
    ]
    private static let surnames = [
        "babbage", "bell", "bohr", "boole", "cerf", "church", "curie", "dijkstra", "einstein", "engelbart",
        "euler",
        "fermat", "franklin", "galois", "gauss", "hamilton", "hopper", "kepler", "knuth", "lamport", "liskov",
        "lovelace", "maxwell", "newton", "noether", "pascal", "ritchie", "shannon", "turing", "wing",
    ]

    static func next(using generator: inout some RandomNumberGenerator) -> String {
        let adjective = adjectives[Int(generator.next() % UInt64(adjectives.count))]
        return adjective + "_" + surnames[Int(generator.next() % UInt64(surnames.count))]
    }
}
