import APITypes
import Admission
import EngineHTTP
import FoundationEssentials
import NIOCore
import NIOHTTP1
import Ports
import HostSystem
import Orchestration
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// `/swarmd/mounts`: the verdicts of the services' mounts, as they are and as a deployment would leave them.
struct MountRoutes: Sendable {
    /// The services of a deployment, and the store with them.
    private struct Planned {
        let services: [Service]
        let store: ObjectStore
        /// By the image.
        let imageVolumes: [String: [String]]

        func mounts(_ facts: VolumeFacts) -> [MountVerdict] {
            services.flatMap { service -> [MountVerdict] in
                let paths: [String]? = service.spec.taskTemplate.containerSpec?.image.flatMap { imageVolumes[$0] }
                return MountJudge(service, facts).verdicts(imageVolumes: paths ?? [])
            }
        }
    }

    private static let maximumBodyBytes: Int = 8 << 20
    private static let maximumServices: Int = 1000

    let api: NodeAPI

    func add(to router: inout Router) {
        router.on(.GET, "/swarmd/mounts", access: .viewer, stacks: .filtered) { request in
            try .report(list(request, VolumeScope(request.principal, await api.read())))
        }
        router.on(.POST, "/swarmd/mounts/review", access: .deployer, stacks: .filtered) { request in
            let data = Data(try await request.body.collect(upTo: Self.maximumBodyBytes).readableBytesView)
            guard let body = try? JSONDecoder().decode(MountReview.self, from: data),
                body.services.count <= Self.maximumServices
            else {
                throw SwarmError(
                    .invalidArgument, "send a JSON object with at most \(Self.maximumServices) specs as Services")
            }
            return try .report(await review(body, VolumeScope(request.principal, api.read())))
        }
    }

    /// What the leader cannot know of a service that has just been written: the volumes of an image that no task has
    /// run yet, what the nodes have under its volumes' names, and the snapshots at its target.
    func warnings(about spec: ServiceSpec, rehearsedIn copy: ObjectStore?) async -> [String] {
        let paths: [String] = await imageVolumes(of: spec.taskTemplate.containerSpec?.image)
        guard !paths.isEmpty || spec.options.backupTarget != nil else { return [] }
        let current: ObjectStore? = copy != nil ? copy : try? await api.read()
        guard let store = current, let service = store.services.named(spec.name) else { return [] }
        let known: Set<String> = Set(MountJudge(service, in: store).verdicts().flatMap(\.warnings))
        let found: [MountVerdict] = MountJudge(service, in: await withExternalVolumes(of: service, store)).verdicts(
            imageVolumes: paths)
        let stacks: [String]? = spec.labels?[StackLabel.namespace].map { [$0] }
        let preview = RetentionPreview(scope: VolumeScope(Principal(.daemon, role: .viewer, stacks: stacks), store))
        return found.flatMap(\.warnings).filter { !known.contains($0) }
            + (await preview.lines(for: ShorterRetention.all(of: spec, in: store), api))
    }

    private func list(_ request: Request, _ scope: VolumeScope) throws(SwarmError) -> MountReport {
        var report = MountReport()
        if let name = request.value("remove") ?? request.value("drain"),
            let node = scope.store.nodes[try scope.node(name)]
        {
            report.warnings = DataRisks(in: scope.store, for: scope.principal)
                .warnings(about: node, isRemoval: request.value("remove") != nil)
            if request.value("remove") == nil {
                report.warnings += StopSurvey.warnings(
                    aboutDraining: node, in: scope.store, at: api.now(),
                    for: scope.principal)
            }
            return report
        }
        let services: [Service] = scope.store.services.sorted.filter { service in
            request.value("service").map { $0 == service.id || $0 == service.spec.name } ?? true
        }
        let facts: VolumeFacts = VolumeFacts(scope.store)
        report.mounts = services.filter { scope.includes(service: $0.id) }.sorted { $0.spec.name < $1.spec.name }
            .flatMap { MountJudge($0, facts).verdicts() }
        return report
    }

    /// The mounts of a stack's services after a deployment, and their old warnings, which no write returns.
    func review(_ stack: PlannedStack, _ scope: VolumeScope) async
        -> (mounts: [MountVerdict], findings: [ChangeFinding])
    {
        var body = MountReview(services: stack.services)
        body.removed = stack.ended
        let planned: Planned = await plan(body, scope)
        let mounts: [MountVerdict] = planned.mounts(VolumeFacts(planned.store))
        let before = VolumeFacts(scope.store)
        let known: Set<String> = Set(stack.deployed.flatMap { MountJudge($0, before).verdicts() }.flatMap(\.warnings))
        var found: [(service: String, text: String)] = mounts.flatMap { mount in
            mount.warnings.filter(known.contains).map { (service: mount.service, text: $0) }
        }
        let preview = RetentionPreview(scope: VolumeScope(scope.principal, planned.store))
        for spec in stack.kept.map(\.spec) where spec.options.backupTarget != nil {
            let lines: [String] = await preview.lines(for: ShorterRetention.all(of: spec, in: planned.store), api)
            let paces: [String] = FasterSchedule.all(of: spec, in: planned.store).map(\.effect)
            found += (lines + paces).map { (service: spec.name, text: $0) }
        }
        return (mounts, found.map { ChangeFinding(.warning, .mount, service: $0.service, $0.text) })
    }

    private func review(_ body: MountReview, _ scope: VolumeScope) async -> MountReport {
        let planned: Planned = await plan(body, scope)
        let facts = VolumeFacts(planned.store)
        var report = MountReport()
        report.mounts = planned.mounts(facts)
        var warnings: [String] = DataRisks(in: scope.store, for: scope.principal).warnings(
            about: planned.services, facts)
        let specs: [ServiceSpec] = planned.services.map(\.spec)
        let preview = RetentionPreview(scope: VolumeScope(scope.principal, planned.store))
        let shorter: [ShorterRetention] = specs.flatMap { ShorterRetention.all(of: $0, in: planned.store) }
        warnings += report.mounts.flatMap(\.warnings) + (await preview.lines(for: shorter, api))
        warnings += specs.flatMap { FasterSchedule.all(of: $0, in: planned.store) }.map(\.effect)
        report.warnings = warnings.withoutRepeats
        return report
    }

    private func plan(_ body: MountReview, _ scope: VolumeScope) async -> Planned {
        var draft = StoreDraft(scope.store, maximumActions: .max)
        for service in (body.removed ?? []).compactMap(scope.store.services.named)
        where scope.includes(service: service.id) {
            draft.remove(.service, service.id)
        }
        let keepingTasks: Set<String> = Set(body.keepingTasks ?? [])
        var services: [Service] = []
        for spec in body.services where scope.principal.covers(stack: spec.labels?[StackLabel.namespace]) {
            let old: Service? = scope.store.services.named(spec.name)
            var service: Service = old ?? Service(id: "planned-" + spec.name)
            service.spec = spec
            if let old, keepingTasks.contains(spec.name) { service.spec.taskTemplate = old.spec.taskTemplate }
            // The leader would refuse a spec beyond the limits.
            guard old == nil || scope.includes(service: service.id),
                (try? service.spec.checkListLimits(replacing: old?.spec)) != nil
            else { continue }
            services.append(service)
        }
        // Of two specs with one name, the last counts.
        services = services.reversed().withoutRepeats(by: \.id).reversed()
        let foreign: Set<ObjectID> = Self.usersOfForeignVolumes(among: services, scope)
        services.removeAll { foreign.contains($0.id) }
        var paths: [String: [String]] = [:]
        for index in services.indices {
            let old: Service? = scope.store.services[services[index].id]
            services[index].volumeSharing = VolumeSharing.decided(for: services[index], replacing: old, in: draft.store)
            let service: Service = services[index]
            draft.put(.service(service))
            let image: String = service.spec.taskTemplate.containerSpec?.image ?? ""
            if paths[image] == nil { paths[image] = await imageVolumes(of: image) }
        }
        return Planned(services: services, store: draft.store, imageVolumes: paths)
    }

    /// A spec that admission has not seen must not tell its sender about another stack's volume.
    private static func usersOfForeignVolumes(among services: [Service], _ scope: VolumeScope) -> Set<ObjectID> {
        guard scope.principal.stacks != nil else { return [] }
        var mounts: MountIndex = MountIndex()
        for service in services { mounts.replace(mountsOf: service.id, with: VolumeMount.all(of: service)) }
        let foreign: [TrackedVolume] = scope.store.volumes.all.filter { !scope.principal.covers(stack: $0.stack) }
        return Set(foreign.flatMap { mounts.users(of: $0.name) }.map(\.service))
    }

    /// Empty unless this node has the image.
    func imageVolumes(of image: String?) async -> [String] {
        guard let image, !image.isEmpty else { return [] }
        let paths: [String]?? = await Deadline.value(within: .seconds(1)) {
            try? await api.images.image(image).configuration.volumes?.keys.sorted()
        }
        return paths.flatMap(\.self) ?? []
    }

    /// The store as it will be once a task has found a mount or a link under a name that its schedule is meant to save.
    private func withExternalVolumes(of service: Service, _ store: ObjectStore) async -> ObjectStore {
        let names: [String] = store.trackedVolumes(of: service, slot: 1).filter { store.volumes[$0]?.hasData != true }
        guard service.spec.options.backupSchedule != nil, !names.isEmpty else { return store }
        let nodes: [Node] = store.nodes.sorted.filter {
            $0.status.state == "ready" && $0.satisfies(service.spec.taskTemplate.placement)
        }
        let answers: NodeInventories = await NodeInventories.ask(
            nodes.map(\.id), for: names, timeout: VolumeDiscovery.timeout, api.node.nodeCalls)
        var draft = StoreDraft(store, maximumActions: .max)
        for node in nodes {
            for name in answers.byNode[node.id]?.external ?? [] {
                var record = TrackedVolume(name: name, stack: nil, copy: VolumeCopy(id: name), origin: nil)
                (record.isExternal, record.hostname) = (true, node.displayName)
                draft.put(record)
            }
        }
        return draft.store
    }
}
