import APITypes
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
        let paths: [String] = await imageVolumes(of: spec)
        guard !paths.isEmpty || spec.options.backupTarget != nil else { return [] }
        let current: ObjectStore? = copy != nil ? copy : try? await api.read()
        guard let store = current, let service = store.services.named(spec.name) else { return [] }
        let known: [String] = MountJudge(service, in: store).verdicts().flatMap(\.warnings)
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
        report.mounts = services.filter { scope.includes(service: $0.id) }.sorted { $0.spec.name < $1.spec.name }
            .flatMap { MountJudge($0, in: scope.store).verdicts() }
        return report
    }

    private func review(_ body: MountReview, _ scope: VolumeScope) async -> MountReport {
        var draft = StoreDraft(scope.store, maximumActions: .max)
        for service in (body.removed ?? []).compactMap(scope.store.services.named)
        where scope.includes(service: service.id) {
            draft.remove(.service, service.id)
        }
        var services: [Service] = []
        for spec in body.services where scope.principal.covers(stack: spec.labels?[StackLabel.namespace]) {
            let old: Service? = scope.store.services.named(spec.name)
            var service: Service = old ?? Service(id: "planned-" + spec.name)
            service.spec = spec
            if let old, body.keepingTasks?.contains(spec.name) == true {
                service.spec.taskTemplate = old.spec.taskTemplate
            }
            // A spec that admission has not seen must not tell its sender about another stack's volume.
            let isForeign: Bool =
                scope.principal.stacks != nil
                && VolumeMount.all(of: service).contains { mount in
                    scope.store.volumes.all.contains {
                        mount.matches($0.name) && !scope.principal.covers(stack: $0.stack)
                    }
                }
            guard old == nil || scope.includes(service: service.id), !isForeign else { continue }
            draft.put(.service(service))
            services.append(service)
        }
        var (report, warnings): (MountReport, [String]) = (MountReport(), [])
        let preview = RetentionPreview(scope: VolumeScope(scope.principal, draft.store))
        for service in services {
            let paths: [String] = await imageVolumes(of: service.spec)
            report.mounts += MountJudge(service, in: draft.store).verdicts(imageVolumes: paths)
            warnings += DataRisks(in: scope.store, for: scope.principal).warnings(about: service, in: draft.store)
        }
        let shorter: [ShorterRetention] = services.flatMap { ShorterRetention.all(of: $0.spec, in: draft.store) }
        warnings += report.mounts.flatMap(\.warnings) + (await preview.lines(for: shorter, api))
        warnings += services.flatMap { FasterSchedule.all(of: $0.spec, in: draft.store) }.map(\.effect)
        var seen: Set<String> = []
        report.warnings = warnings.filter { seen.insert($0).inserted }
        return report
    }

    /// Empty unless this node has the image.
    private func imageVolumes(of spec: ServiceSpec) async -> [String] {
        guard let image = spec.taskTemplate.containerSpec?.image else { return [] }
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
