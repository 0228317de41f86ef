import HashTreeCollections
package import Store
import SwarmCore
package import SwarmModel

/// What nodes are told of services, derived once for all nodes and kept until it changes.
///
/// Laws: everything in here equals what the store says, as long as each change of the store is passed to `follow`;
/// no node is told what a service has on networks that the node is not on.
struct EndpointDirectory: Sendable {
    /// What a node is told of one service.
    struct View: Sendable {
        private let hashed: EndpointFingerprint
        var service: ServiceEndpoints { hashed.service }
        var fingerprint: UInt64 { hashed.value }

        init(_ service: ServiceEndpoints, after former: View? = nil) {
            hashed = EndpointFingerprint(service, after: former?.hashed)
        }
    }
    struct Entry: Sendable {
        /// For nodes that are on all of the networks.
        var whole: View
        /// All that the service has anything on.
        var networks: [ObjectID]
        /// The networks whose nodes receive it.
        var listedOn: [ObjectID]
        /// Whether its endpoints depend on nothing of the service but its ports.
        var isPlain: Bool = false
        /// For other nodes, by those of the networks that they are on.
        var parts: [[ObjectID]: View] = [:]
        /// The parts before the last change, so that their unchanged tasks are not hashed again.
        var formerParts: [[ObjectID]: View] = [:]
        /// The endpoints that `formerParts` were made from.
        var formerEndpoints = KeyedList<TaskEndpoint>()
    }
    private var entries: TreeDictionary<ObjectID, Entry> = [:]
    /// By network: the services that have a name or an address there.
    private var members: [ObjectID: [ObjectID]] = [:]
    /// How many tasks and services were read.
    private var steps: Int = 0

    mutating func takeSteps() -> Int { exchange(&steps, with: 0) }

    /// Returns the services that some node may now see differently, by identifier.
    mutating func follow(_ storeChanges: StoreChanges, in store: ObjectStore) -> [ObjectID] {
        guard !storeChanges.isEverything else {
            self = EndpointDirectory()
            return []
        }
        var changes: StoreChanges = storeChanges
        for node in changes.nodes { store.forEachTask(onNode: node) { changes.add($0) } }
        var reshaped: Set<ObjectID> = changes.services
        for case .network(let id) in changes.objects {
            members[id] = nil
            reshaped.formUnion(store.services(onNetwork: id).map(\.id))
        }
        return reshaped.union(changes.tasksByService.keys).sorted().filter { id in
            let old: Entry? = entries[id]
            if let stored = store.services[id] {
                if reshaped.contains(id) { reshape(stored, in: store) }
                if let tasks = changes.tasksByService[id] { update(stored, tasks: tasks.sorted(), in: store) }
            } else {
                // A removed service has the labels and the networks of the tasks that it has left.
                entries[id] = derive(id, after: old, in: store)
            }
            let new: Entry? = entry(id, in: store)
            let (before, after): ([ObjectID], [ObjectID]) = (old?.listedOn ?? [], new?.listedOn ?? [])
            guard before != after else { return !after.isEmpty && old?.whole.fingerprint != new?.whole.fingerprint }
            for network in before + after { members[network] = nil }
            return true
        }
    }

    /// The service itself, or one of its networks, has changed. Its tasks are read again only if they depend on that.
    private mutating func reshape(_ stored: Service, in store: ObjectStore) {
        guard let entry = entries[stored.id] else { return }
        let former: ServiceEndpoints = entry.whole.service
        guard entry.isPlain, stored.hasPlainEndpoints, former.ports == stored.endpoint.ports ?? [] else {
            entries[stored.id] = derive(stored.id, after: entry, in: store)
            return
        }
        steps += 1
        var service = ServiceEndpoints(withoutEndpointsOf: stored)
        service.endpoints = former.endpoints
        let listedOn: [ObjectID] = stored.listedNetworks(in: store)
        guard service != former || listedOn != entry.listedOn else { return }
        // The service's networks decide whether a part has the tasks' names.
        entries[stored.id] = Entry(
            whole: View(service, after: entry.whole), networks: service.allNetworks, listedOn: listedOn, isPlain: true,
            formerParts: service.networks == former.networks ? entry.parts : [:], formerEndpoints: former.endpoints)
    }

    /// Only these tasks of the service have changed: its other endpoints are kept.
    private mutating func update(_ stored: Service, tasks: [ObjectID], in store: ObjectStore) {
        guard let entry = entries[stored.id] else { return }
        steps += tasks.count
        var service = entry.whole.service
        var keepsNetworks = true
        for taskID in tasks {
            let endpoint = store.tasks[taskID].flatMap { task in
                TaskEndpoint(seenFromAfar: task, on: task.nodeID.flatMap { store.nodes[$0] })?.marked(task, of: stored)
            }
            if let endpoint {
                if let old = service.endpoints[id: taskID], old.addresses != endpoint.addresses {
                    keepsNetworks = false
                }
                service.endpoints.put(endpoint)
                if !endpoint.addresses.keys.allSatisfy(entry.networks.contains) { keepsNetworks = false }
            } else {
                // Only a network that the service has left can go with a task.
                let isOwn = entry.networks.allSatisfy { service.networks.contains($0) || service.virtualIPs[$0] != nil }
                if !isOwn { keepsNetworks = false }
                service.endpoints.remove(id: taskID)
            }
        }
        guard service.endpoints != entry.whole.service.endpoints else { return }
        service.updateCanaryShare(stored.canary)
        entries[stored.id] = Entry(
            whole: View(service, after: entry.whole), networks: keepsNetworks ? entry.networks : service.allNetworks,
            listedOn: entry.listedOn, isPlain: entry.isPlain, formerParts: entry.parts,
            formerEndpoints: entry.whole.service.endpoints)
    }

    private mutating func entry(_ id: ObjectID, in store: ObjectStore) -> Entry? {
        if let known = entries[id] { return known }
        guard let entry = derive(id, after: nil, in: store) else { return nil }
        entries[id] = entry
        return entry
    }

    private mutating func derive(_ id: ObjectID, after former: Entry?, in store: ObjectStore) -> Entry? {
        let (stored, attachment): (Service?, SwarmTask?) = (store.services[id], store.tasks[id])
        guard
            let service = stored.map({ ServiceEndpoints($0, in: store) })
                ?? attachment.flatMap({ ServiceEndpoints(attachment: $0, in: store) })
                ?? ServiceEndpoints(removedService: id, in: store)
        else { return nil }
        steps += 1 + service.endpoints.count
        var listedOn: Set<ObjectID> = Set(stored?.listedNetworks(in: store) ?? [])
        if stored == nil {
            func add(_ task: SwarmTask) { listedOn.formUnion((task.networksAttachments ?? []).map(\.network.id)) }
            if let attachment { add(attachment) } else { store.forEachTask(ofService: id, add) }
        }
        return Entry(
            whole: View(service, after: former?.whole), networks: service.allNetworks, listedOn: listedOn.sorted(),
            isPlain: stored?.hasPlainEndpoints == true)
    }

    /// Nil if the node does not receive the service.
    /// - Parameter isOwn: whether the node that is told is on a network.
    mutating func view(_ id: ObjectID, in store: ObjectStore, on isOwn: (ObjectID) -> Bool) -> View? {
        guard let entry = entry(id, in: store), entry.listedOn.contains(where: isOwn) else { return nil }
        if entry.networks.allSatisfy(isOwn) { return entry.whole }
        let shared = entry.networks.filter(isOwn)
        if let known = entry.parts[shared] { return known }
        let former = entry.formerParts[shared]
        let base = former.map { (whole: entry.formerEndpoints, part: $0.service.endpoints) }
        let part = View(entry.whole.service.restricted(to: shared, after: base), after: former)
        entries[id]?.parts[shared] = part
        return part
    }

    /// The services with an address or a name on one of the networks, by identifier, for a node that is on these.
    mutating func services(on networks: [ObjectID], in store: ObjectStore) -> [ServiceEndpoints] {
        var ids: [ObjectID] = []
        for network in networks { ids += services(on: network, in: store) }
        if networks.count > 1 { ids = Set(ids).sorted() }
        let own = Set(networks)
        return ids.compactMap { view($0, in: store, on: own.contains)?.service }
    }

    mutating func services(on network: ObjectID, in store: ObjectStore) -> [ObjectID] {
        if let known = members[network] { return known }
        let isIngress = store.networks[network]?.spec.ingress == true
        var found = store.services(onNetwork: network).filter { $0.isListed(on: network, isIngress: isIngress) }
            .map(\.id)
        var attached: Set<ObjectID> = []
        store.forEachTask(onNetwork: network) { task in
            if task.isAttachment { attached.insert(task.id) }
            if let service = task.serviceID, !store.services.contains(service) { attached.insert(service) }
        }
        found = (found + attached).sorted()
        members[network] = found
        return found
    }

    /// Fingerprints of all items, hashing nothing that was hashed before.
    mutating func fingerprints(of assignment: Assignment, in store: ObjectStore) -> [AssignmentKey: UInt64] {
        let own = Set(assignment.networks.map(\.id))
        return assignment.fingerprints { view($0.id, in: store, on: own.contains)?.fingerprint }
    }
}

extension Service {
    fileprivate var hasPlainEndpoints: Bool { canary == nil && spec.options.externalAddresses.isEmpty }

    fileprivate func listedNetworks(in store: ObjectStore) -> [ObjectID] {
        let attached: Set<ObjectID> = Set(spec.attachments.compactMap(\.target))
        return attached.union((endpoint.virtualIPs ?? []).compactMap(\.networkID)).filter {
            store.networks[$0]?.spec.ingress == true ? isListed(on: $0, isIngress: true) : attached.contains($0)
        }.sorted()
    }

    /// Whether the nodes on a network receive the service. It may still hold an address on a network that it has left.
    func isListed(on network: ObjectID, isIngress: Bool) -> Bool {
        let isAttached = spec.attachments.contains { $0.target == network }
        guard isIngress else { return isAttached }
        let hasAddress = endpoint.virtualIPs?.contains { $0.networkID == network } == true
        return endpoint.ports?.isEmpty == false && (isAttached || hasAddress)
    }
}

extension ServiceEndpoints {
    /// A standalone container, which has names and an address like a service of one task without a virtual address.
    ///
    /// - Returns: nil for other tasks.
    init?(attachment task: SwarmTask, in store: ObjectStore) {
        guard task.isAttachment, let attachment = task.networksAttachments?.first else { return nil }
        self.init(id: task.id, name: task.displayName, isRoundRobin: true)
        networks = [attachment.network.id]
        aliases = [attachment.network.id: attachment.aliases ?? []]
        endpoints[id: task.id] = TaskEndpoint(seenFromAfar: task, on: task.nodeID.flatMap { store.nodes[$0] })
    }

    /// The tasks of a removed service. They have no names and no balancer, but their open connections need the tunnels.
    init?(removedService id: ObjectID, in store: ObjectStore) {
        let tasks = store.tasks(ofService: id)
        guard !tasks.isEmpty else { return nil }
        self.init(id: id, name: "", isRoundRobin: true)
        // Network policy still applies to the tasks, as sources and as destinations.
        let labels = tasks.last { !$0.status.state.isTerminal }?.enforcedLabels
        stack = labels?[StackLabel.namespace]
        optionLabels =
            ServiceOptions(labels: labels?.filter { [AllowRule.label, ServiceSpec.runOfLabel].contains($0.key) })
            .labels
        for task in tasks {
            endpoints[id: task.id] = TaskEndpoint(seenFromAfar: task, on: task.nodeID.flatMap { store.nodes[$0] })
        }
    }

    fileprivate init(withoutEndpointsOf service: Service) {
        let mode = service.spec.endpointSpec?.mode ?? "vip"
        self.init(id: service.id, name: service.spec.name, isRoundRobin: mode == "dnsrr")
        for address in service.endpoint.virtualIPs ?? [] {
            guard let network = address.networkID, let subnet = address.addr else { continue }
            virtualIPs[network] = subnet.address
        }
        for attachment in service.spec.attachments {
            guard let target = attachment.target else { continue }
            self.networks.append(target)
            aliases[target] = attachment.aliases ?? []
        }
        ports = service.endpoint.ports ?? []
        optionLabels = ServiceOptions(labels: service.enforcedLabels).labels
        // Only its own tasks need that list, which can be long.
        optionLabels?[EgressRule.label] = nil
        slotHostnames = TaskTemplate.slotHostnames(of: service)
        checksCallers = service.imposedRules?.checksCallers
        (faultExpiry, stack) = (service.faultExpiry, service.spec.labels?[StackLabel.namespace])
    }

    package init(_ service: Service, in store: ObjectStore) {
        self.init(withoutEndpointsOf: service)
        for task in store.tasks(ofService: service.id) {
            let node = task.nodeID.flatMap { store.nodes[$0] }
            endpoints[id: task.id] = TaskEndpoint(seenFromAfar: task, on: node)?.marked(task, of: service)
        }
        for endpoint in TaskEndpoint.external(of: service, in: store) { endpoints.put(endpoint) }
        updateCanaryShare(service.canary)
    }
}

extension ServiceEndpoints {
    fileprivate var allNetworks: [ObjectID] {
        var found = Set(networks).union(virtualIPs.keys)
        // Tasks may still have an address on a network that the service has left.
        for endpoint in endpoints { found.formUnion(endpoint.addresses.keys) }
        return found.sorted()
    }

    /// Without anything on other networks. `former` is an earlier result, with the endpoints that it was made from.
    fileprivate func restricted(
        to own: [ObjectID], after former: (whole: KeyedList<TaskEndpoint>, part: KeyedList<TaskEndpoint>)?
    ) -> ServiceEndpoints {
        var service = self
        service.networks = networks.filter(own.contains)
        service.aliases = aliases.filter { own.contains($0.key) }
        service.virtualIPs = virtualIPs.filter { own.contains($0.key) }
        let hasNames = !service.networks.isEmpty
        if !hasNames { service.slotHostnames = nil }
        service.endpoints = former?.part ?? []
        for change in endpoints.changes(since: former?.whole ?? []) {
            guard var endpoint = change.new else {
                service.endpoints.remove(id: change.id)
                continue
            }
            endpoint.addresses = endpoint.addresses.filter { own.contains($0.key) }
            // These are for names; published ports need addresses alone.
            if !hasNames { (endpoint.containerID, endpoint.hostname, endpoint.nameClaim) = ("", "", nil) }
            service.endpoints[id: change.id] = endpoint.addresses.isEmpty ? nil : endpoint
        }
        return service
    }
}
