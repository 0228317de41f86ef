import Allocation
import Store
import SwarmCore
import SwarmModel

/// Holds a stack to its ``PoolShare`` of each of the swarm's pools.
///
/// While the store's running totals show that half of a pool is free, it does not read the other services.
struct PoolCheck {
    typealias Change = (old: Service?, new: Service)

    let store: ObjectStore
    let stack: String?

    /// What one change frees does not count for another, because their requests may arrive in any order.
    func violations(of changes: [Change]) -> [Violation] {
        /// `total` is at least what all services hold together, apart from those of an irregular size.
        func check(
            _ unit: String, _ capacity: Int, total: Int? = nil, stored: ((Service) -> Int)? = nil,
            _ demand: (Service) -> Int
        ) -> Violation? {
            let growth = growth(of: changes, demand)
            guard growth > 0 else { return nil }
            if let total {
                let irregular: Int = store.services(with: .irregularSize).reduce(0) { $0 + (stored?($1) ?? demand($1)) }
                if PoolShare.isAmple(capacity, for: total + irregular + growth) { return nil }
            }
            var share = PoolShare(of: unit, capacity: capacity)
            store.services.forEach { share.count(stored?($0) ?? demand($0), isOwn: isOwn($0.spec.labels)) }
            return share.violation(adding: growth, to: stack)
        }
        let (usage, nodes): (SwarmUsage, Int) = (store.usage, store.nodes.count)
        let found: [Violation?] = [
            check("services", SwarmLimit.services.maximum, total: store.services.count) { _ in 1 },
            check("tasks", SwarmLimit.tasks.maximum, total: usage.tasks(nodes: nodes)) { service in
                // A stored sidecar counts with its partner.
                let spec = store.partner(of: service.spec)?.spec ?? service.spec
                if service.spec.isSidecar, store.services.contains(service.id) { return 0 }
                let count = Int(Int32(clamping: spec.isJob ? spec.totalCompletions : replicas(of: spec)))
                return (spec.isGlobal ? store.nodes.count : count) * (1 + store.sidecars(of: service).count)
            },
            check(
                "bytes of task specifications", SwarmLimit.taskBytes.maximum, total: usage.taskBytes(nodes: nodes),
                stored: { store.usage.bytesPerTask(of: $0.id) * (1 + slots(of: $0.spec)) },
                { ServiceUsage($0, in: store).bytesPerTask * (1 + slots(of: $0.spec)) }),
            volumeViolation(of: changes),
            check("published ports", SwarmLimit.ports.maximum, total: usage.ports) {
                $0.spec.endpointSpec?.ports?.count ?? 0
            },
            check("ports in the automatic range", SwarmLimit.dynamicPorts.maximum, total: usage.ports) { service in
                (service.spec.endpointSpec?.ports ?? []).count {
                    $0.isDynamic || PortConfig.dynamicRange.contains($0.publishedPort ?? 0)
                }
            },
            check("persisted files", SwarmLimit.persistedFiles) { $0.keepsPersistedFile ? 1 : 0 },
            check("exported services", SwarmLimit.exports) { $0.spec.options.export.isEmpty ? 0 : 1 },
        ]
        var ids = Set(changes.flatMap { $0.new.spec.attachments.compactMap(\.target) })
        if changes.contains(where: { $0.new.hasIngressPorts }), let ingress = store.ingressNetwork {
            ids.insert(ingress.id)
        }
        let shared = ids.sorted().compactMap { store.networks[$0] }.filter { !isOwn($0.spec.labels) }
        return found.compactMap(\.self) + shared.compactMap { violation(of: changes, on: $0) }
    }

    func violations(ofNew networks: [NetworkSpec]) -> [Violation] {
        guard !networks.isEmpty else { return [] }
        let pools = SubnetPools(store, hostRoutes: [])
        var number = PoolShare(of: "networks", capacity: SwarmLimit.networks.maximum)
        var addresses = PoolShare(of: "addresses from the swarm's address pools", capacity: pools.capacity)
        store.networks.forEach { network in
            number.count(1, isOwn: isOwn(network.spec.labels))
            addresses.count(pools.usage(of: network), isOwn: isOwn(network.spec.labels))
        }
        let growth = networks.reduce(0) { $0 + pools.usage(of: Network(id: "", spec: $1)) }
        return [number.violation(adding: networks.count, to: stack), addresses.violation(adding: growth, to: stack)]
            .compactMap(\.self)
    }

    /// `after` is the usage with the new or changed secrets and configs.
    func violation(ofFiles after: SwarmUsage) -> Violation? {
        let own: Int = store.usage.fileBytes(ofStack: stack)
        var share = PoolShare(of: "bytes of secrets and configs", capacity: SwarmLimit.fileBytes.maximum)
        share.count(own, isOwn: true)
        share.count(store.usage.fileBytes - own, isOwn: false)
        return share.violation(adding: after.fileBytes(ofStack: stack) - own, to: stack)
    }

    /// Records outlive their services. The stack also counts with those that its tasks have yet to get.
    private func volumeViolation(of changes: [Change]) -> Violation? {
        var added: Set<String> = []
        for (_, service) in changes { addUntracked(VolumeMount.all(of: service), of: service, to: &added) }
        guard !added.isEmpty, !PoolShare.isAmple(TrackedVolume.maximumCount, for: mostVolumes + added.count) else {
            return nil
        }
        var expected: Set<String> = []
        for service in store.services(with: .stack(stack ?? "")) {
            addUntracked(store.volumes.mounts(of: service.id), of: service, to: &expected)
        }
        // An incomplete set may lack what the stack deploys again. Then only a larger number is growth.
        let isComplete: Bool = expected.count <= TrackedVolume.maximumCount
        let growth: Int = isComplete ? added.subtracting(expected).count : growth(of: changes, trackableNames)
        guard growth > 0 else { return nil }
        var share = PoolShare(of: "tracked volumes", capacity: TrackedVolume.maximumCount)
        share.count(expected.count, isOwn: true)
        for volume in store.volumes.all { share.count(1, isOwn: volume.stack == stack) }
        return share.violation(adding: growth, to: stack)
    }

    /// At least the records that the swarm has, and those that its services have yet to get.
    private var mostVolumes: Int {
        store.services(with: .irregularSize).reduce(store.volumes.count + store.lookups.catalog.mountCount) {
            $0 + ($1.spec.taskTemplate.containerSpec?.mounts?.count ?? 0) * (1 + slots(of: $1.spec))
        }
    }

    private func trackableNames(of service: Service) -> Int {
        VolumeMount.all(of: service).filter { $0.hasOneSlot && $0.isWritable }
            .reduce(0) { $0 + ($1.isPerSlot ? slots(of: service.spec) : 1) }
    }

    /// Stops when there are more names than a swarm tracks.
    private func addUntracked(_ mounts: [VolumeMount], of service: Service, to names: inout Set<String>) {
        for mount in mounts where mount.hasOneSlot && mount.isWritable {
            for slot in 0..<(mount.isPerSlot ? slots(of: service.spec) : 1) {
                guard names.count <= TrackedVolume.maximumCount else { return }
                let name: String = mount.name(inSlot: slot + 1)
                if store.volumes[name] == nil { names.insert(name) }
            }
        }
    }

    private func slots(of own: ServiceSpec) -> Int {
        let spec: ServiceSpec = store.partner(of: own)?.spec ?? own
        let count: Int = Int(clamping: spec.isJob ? spec.totalCompletions : replicas(of: spec))
        return spec.isGlobal ? store.nodes.count : min(count, SwarmLimit.replicas.maximum)
    }

    /// The stack counts with all that it may need without another request, and the others with what they hold.
    private func violation(of changes: [Change], on network: Network) -> Violation? {
        func demand(_ service: Service) -> Int {
            var spec = service.spec
            let isAttached = spec.attachments.contains { $0.target == network.id }
            guard network.spec.ingress == true ? service.hasIngressPorts : isAttached else { return 0 }
            spec.mode.replicated?.replicas = replicas(of: service.spec)
            return Int(QuotaResource.peakTasks(of: spec, in: store)) + (spec.isVirtualIP ? 1 : 0)
        }
        let growth = growth(of: changes, demand)
        guard growth > 0, let capacity = AddressUsage.capacity(of: network) else { return nil }
        let planned: Int = store.services(with: .stack(stack ?? "")).reduce(growth) { $0 + demand($1) }
        guard !PoolShare.isAmple(capacity, for: store.memberCount(ofNetwork: network.id) + planned) else { return nil }
        var share = PoolShare(of: "addresses on network \(quoted(network.spec.name))", capacity: capacity)
        // Tasks that are stopping have addresses too, also after the removal of their service.
        var held: [ObjectID: Int] = [:]
        store.forEachTask(onNetwork: network.id) { task in
            guard !task.status.state.isTerminal else { return }
            if let id = task.serviceID, store.services.contains(id) {
                held[id, default: 0] += 1
            } else {
                share.count(1, isOwn: isOwn(task.serviceLabels))
            }
        }
        store.services.forEach { service in
            let virtualIPs = service.endpoint.virtualIPs?.count { $0.networkID == network.id } ?? 0
            let (count, isOwn) = (held[service.id, default: 0] + virtualIPs, isOwn(service.spec.labels))
            share.count(isOwn ? max(count, demand(service)) : count, isOwn: isOwn)
        }
        return share.violation(adding: growth, to: stack)
    }

    private func growth(of changes: [Change], _ demand: (Service) -> Int) -> Int {
        changes.reduce(0) { $0 + max(0, demand($1.new) - ($1.old.map(demand) ?? 0)) }
    }

    /// The autoscaler is no limited caller, so the stack's own services count with their maximum.
    private func replicas(of spec: ServiceSpec) -> UInt64 {
        max(spec.replicas, isOwn(spec.labels) ? spec.options.autoscaleMax ?? 0 : 0)
    }

    private func isOwn(_ labels: [String: String]?) -> Bool { stackName(in: labels) == stack }
}
