import Admission
package import Store
import SwarmCore
package import SwarmModel

/// The stored objects that lack one of today's defaults. The newest feature level gives it to them.
///
/// A new default that could cut off something deployed gets a row in ``changes()`` and a step in ``end(in:)``.
package struct Exemptions {
    private let store: ObjectStore
    private let principal: Principal

    /// The lists name only what `principal` may see.
    package init(_ store: ObjectStore, for principal: Principal = .daemon) {
        (self.store, self.principal) = (store, principal)
    }

    private var failover: FailoverCheck { FailoverCheck(store: store, principal: principal) }

    /// What the newest level would close or restrict. It is empty once the swarm has that level.
    package func changes() -> [PendingChange] {
        guard store.featureUse?.reached == nil else { return [] }
        let services: [Service] = store.services.sorted.filter {
            !$0.spec.isOneOff && principal.covers(stack: $0.spec.labels?[StackLabel.namespace])
        }
        let unchecked: [Service] = failover.unchecked
        return services.flatMap { changes(of: $0, beside: unchecked) }
            + MetadataExemptions(store).changes(for: principal)
            + (principal.stacks == nil ? store.nodes.sorted.compactMap(change) : [])
            + HeldPorts.changes(of: services, on: store.nodes.sorted, withContainers: principal.stacks == nil)
    }

    /// Ends every exemption, also those that only a rollback would bring back. Each node ends its own.
    func end(in draft: inout StoreDraft) {
        if var cluster = store.cluster, cluster.volumeOnLoss == nil {
            cluster.volumeOnLoss = .wait
            draft.put(.cluster(cluster))
        }
        for stored in store.services.sorted {
            var service: Service = stored
            for spec in [stored.spec, stored.previousSpec].compactMap(\.self) {
                var version: Service = stored
                version.spec = spec
                if version.isIngressFirst { service.ingressFirstNetworks = [] }
                service.editImposedRules { rules in
                    if store.routesOnlyThroughIngress(spec) { rules.closesIngress = true }
                    if !spec.options.failover.isEmpty { rules.checksCallers = true }
                    if ShortNameCheck(store).contestedNames(inCertificatesOf: version) != nil {
                        rules.omitsShortName = true
                    }
                }
            }
            if VolumeSharing.canKeepTogether(stored, in: store) { service.volumeSharing = .together }
            OpenTunnel.close(&service)
            if service != stored { draft.put(.service(service)) }
        }
        MetadataExemptions(store).end(in: &draft)
    }

    private func changes(of service: Service, beside unchecked: [Service]) -> [PendingChange] {
        let name: String = service.spec.name
        var changes: [PendingChange] = []
        func add(_ effect: String, remedy: String) {
            changes.append(PendingChange(subject: "service \(name)", text: "service \(name) \(effect)", remedy: remedy))
        }
        if let targets = failover.names(of: unchecked, taking: service) {
            add(
                "no longer reaches a peer through the failover of \(targets)",
                remedy: "add peers:PORT to its allow.to, and to the allow-to of its stack's policy")
        }
        if let names = ShortNameCheck(store).contestedNames(inCertificatesOf: service) {
            add(
                "loses the name \(names.short) in its certificates, which could be another service's",
                remedy: "have its clients verify \(names.full), or the URI")
        }
        if store.leaksThroughIngress(service) {
            add(
                "can no longer connect to outside addresses, because its networks are all internal",
                remedy: "set its allow.to to what it needs, or to none")
        }
        if service.isIngressFirst {
            add(
                "has ingress as the last interface of its next tasks, not as eth0",
                remedy: "find its settings that name an interface, such as eth1, to change them right afterwards")
        }
        if OpenTunnel.isOne(service) {
            add("is a tunnel, and its machine admits no task", remedy: "set its allow.from to the tasks that call it")
        }
        if failsOverByDefault(service) {
            add(
                "waits for a lost node that has its volume, instead of starting elsewhere without its data",
                remedy: "if it needs no data, give it volume.on-loss=start-empty")
        }
        if let folder = bindingFolder(of: service) {
            add(
                "stays on its node once it has written to \(folder), also if that node is drained or lost",
                remedy: "if every node has the same files there, give it volume.on-loss=start-empty")
        }
        return changes
    }

    /// A host folder that may keep a single replica from other nodes that it can use today.
    private func bindingFolder(of service: Service) -> String? {
        let spec: ServiceSpec = service.spec
        var mounts: [Mount] = spec.taskTemplate.containerSpec?.mounts?.filter { $0.hostFolder != nil } ?? []
        guard !mounts.isEmpty, spec.mode.replicated != nil, !spec.isSidecar, !spec.options.placementSticky,
            spec.options.volumeOnLoss ?? store.cluster?.volumeOnLoss != .startEmpty,
            store.nodes.count(where: { $0.satisfies(spec.taskTemplate.placement) }) > 1
        else { return nil }
        if spec.settingForSeveralTasks != nil { mounts.removeAll { $0.source?.hasTemplate(".Task.Slot") != true } }
        store.forEachTask(ofService: service.id) { task in
            let served: [String] = (task.status.mounts ?? []).filter { $0.place == .server }.map(\.path)
            mounts.removeAll { served.contains($0.mountPoint) }
        }
        return mounts.first?.hostFolder
    }

    private func failsOverByDefault(_ service: Service) -> Bool {
        store.cluster?.volumeOnLoss == nil && service.spec.options.volumeOnLoss == nil
            && store.lossPolicy(of: service) == .startEmpty && !service.spec.isGlobal
            && store.volumes.mounts(of: service.id).contains { $0.isWritable && $0.isLocal }
    }

    private func change(of node: Node) -> PendingChange? {
        let (name, programs): (String, [String]) = (
            node.description.hostname ?? node.id, node.description.heldUserChains
        )
        guard !programs.isEmpty else { return nil }
        return PendingChange(
            subject: "node \(name)",
            text: "node \(name) applies its rules in DOCKER-USER of \(programs.joined(separator: " and ")), which have "
                + "had no effect",
            remedy: "check that those rules admit your clients")
    }
}
