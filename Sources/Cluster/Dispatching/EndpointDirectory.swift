package import Store
import SwarmCore
package import SwarmModel

/// What nodes are told of services, derived once for all nodes and kept until it changes.
///
/// Laws: everything in here equals what the store says, as long as each change of the store is followed by `forget`;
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
        /// For other nodes, by those of the networks that they are on.
        var parts: [[ObjectID]: View] = [:]
        /// The parts before the last change, so that their unchanged tasks are not hashed again.
        var formerParts: [[ObjectID]: View] = [:]
        /// The endpoints that `formerParts` were made from.
        var formerEndpoints = KeyedList<TaskEndpoint>()
    }
    private var entries: [ObjectID: Entry] = [:]
    /// By network: the services that have a name or an address there.
    private var members: [ObjectID: [ObjectID]] = [:]

    /// Services, networks or anything else may have changed.
    mutating func forgetAll() { self = EndpointDirectory() }

    /// Only tasks of the service, or nodes that they run on, have changed.
    mutating func forget(_ service: ObjectID) { entries[service] = nil }

    /// These services were created, removed or changed. The entries of all others stay valid.
    mutating func forget(services: Set<ObjectID>) {
        members = [:]
        for service in services { entries[service] = nil }
    }

    /// Only these tasks of the service have changed: its other endpoints are kept.
    mutating func update(_ id: ObjectID, tasks: [ObjectID], in store: ObjectStore) {
        guard let entry = entries[id] else { return }
        guard let stored = store.services[id] else {
            // A removed service has the labels of the tasks that it has left.
            entries[id] = ServiceEndpoints(removedService: id, in: store).map {
                Entry(whole: View($0, after: entry.whole), networks: $0.allNetworks)
            }
            return
        }
        var service = entry.whole.service
        var keepsNetworks = true
        for taskID in tasks {
            let endpoint = store.tasks[taskID].flatMap { task in
                TaskEndpoint(seenFromAfar: task, on: task.nodeID.flatMap { store.nodes[$0] })?.marked(task, of: stored)
            }
            if let endpoint {
                service.endpoints.put(endpoint)
                if !endpoint.addresses.keys.allSatisfy(entry.networks.contains) { keepsNetworks = false }
            } else {
                // Only a network that the service has left can go with a task.
                let isOwn = entry.networks.allSatisfy { service.networks.contains($0) || service.virtualIPs[$0] != nil }
                if !isOwn { keepsNetworks = false }
                service.endpoints.remove(id: taskID)
            }
        }
        service.updateCanaryShare(stored.canary)
        entries[id] = Entry(
            whole: View(service, after: entry.whole), networks: keepsNetworks ? entry.networks : service.allNetworks,
            formerParts: entry.parts, formerEndpoints: entry.whole.service.endpoints)
    }

    mutating func entry(_ id: ObjectID, in store: ObjectStore) -> Entry? {
        if let known = entries[id] { return known }
        guard
            let service = store.services[id].map({ ServiceEndpoints($0, in: store) })
                ?? store.tasks[id].flatMap({ ServiceEndpoints(attachment: $0, in: store) })
                ?? ServiceEndpoints(removedService: id, in: store)
        else { return nil }
        let entry = Entry(whole: View(service), networks: service.allNetworks)
        entries[id] = entry
        return entry
    }

    /// - Parameter isOwn: whether the node that is told is on a network.
    mutating func view(_ id: ObjectID, in store: ObjectStore, on isOwn: (ObjectID) -> Bool) -> View? {
        guard let entry = entry(id, in: store) else { return nil }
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

    private mutating func services(on network: ObjectID, in store: ObjectStore) -> [ObjectID] {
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

    package init(_ service: Service, in store: ObjectStore) {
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
