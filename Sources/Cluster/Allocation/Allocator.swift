package import Store
package import SwarmCore
import SwarmModel

/// What limits the allocator beyond the store: facts of this node, and defaults of the swarm.
package struct AllocationFacts: Sendable, Equatable {
    /// Networks that the node itself routes to; pools never overlap them.
    package var hostRoutes: [IPv4Subnet]
    /// The daemon's own ports, which automatic numbering skips.
    package var daemonPorts: Set<UInt32>

    package init(hostRoutes: [IPv4Subnet] = [], daemonPorts: Set<UInt32> = []) {
        (self.hostRoutes, self.daemonPorts) = (hostRoutes, daemonPorts)
    }
}

/// Gives networks their subnets, services their addresses and ports, tasks their addresses.
package struct Allocator {
    /// The first VXLAN network identifier, as Docker numbers them.
    static let firstVNI: UInt32 = 4097

    var draft: StoreDraft
    let now: Timestamp
    let facts: AllocationFacts
    /// What is taken on each network, gathered once for all tasks of a pass.
    private var books: [ObjectID: AddressBook] = [:]
    /// By each service that this pass has looked at: the networks on which it has a virtual IP.
    private var networksWithVirtualIP: [ObjectID: Set<ObjectID>] = [:]
    /// By service: the endpoint as its tasks store it.
    private var taskEndpoints: [ObjectID: Endpoint] = [:]
    private let replacements: [Replacement]
    /// By the ID of the replacement.
    private let predecessorIDs: [ObjectID: ObjectID]
    /// Read only after the networks are allocated.
    private lazy var ingress = draft.store.ingressNetwork

    /// Allocates everything that is still missing; what cannot be had is said in the tasks' status.
    /// - Returns: how often it has tried a task, which is what tests measure its work by.
    @discardableResult
    package static func allocate(_ draft: inout StoreDraft, at now: Timestamp, facts: AllocationFacts) -> Int {
        // Tasks that wait are left out, unless the pass turns out to change something that they depend on.
        if let wait = draft.store.settled.addressWait, let others = wait.otherTasks(in: draft.store) {
            let next: StoreDraft = allocating(others, in: draft, at: now, facts: facts)
            if !next.isFull, wait.otherTasks(in: next.store)?.isEmpty == true {
                draft = next
                return others.count
            }
        }
        let tasks: [ObjectID] = draft.store.newTaskIDs
        draft = allocating(tasks, in: draft, at: now, facts: facts)
        draft.park(draft.isFull ? nil : wait(in: draft.store))
        return tasks.count
    }

    /// What the tasks that are still new depend on; nil if there are none.
    private static func wait(in store: ObjectStore) -> AddressWait? {
        guard store.newTaskCount > 0 else { return nil }
        var (services, networks): (Set<ObjectID>, Set<ObjectID>) = ([], [])
        for task in store.newTaskIDs.compactMap({ store.tasks[$0] }) {
            let service: Service? = store.services[task.serviceID ?? ""]
            if let id = task.serviceID { services.insert(id) }
            networks.formUnion((task.spec.networks ?? service?.spec.networks ?? []).compactMap(\.target))
            if service?.hasIngressPorts == true, let id = store.lookups.catalog.ingressID { networks.insert(id) }
        }
        return AddressWait(in: store, services: services, networks: networks)
    }

    private static func allocating(
        _ tasks: [ObjectID], in draft: StoreDraft, at now: Timestamp, facts: AllocationFacts
    ) -> StoreDraft {
        var allocator = Allocator(tasks, draft: draft, now: now, facts: facts)
        for network in draft.store.lookups.catalog.networksWithoutSubnet.compactMap({ draft.store.networks[$0] }) {
            guard !allocator.draft.isFull else { break }
            allocator.allocate(network)
        }
        // What this pass alone has found to need no tasks may still need an address.
        for id in draft.base.serviceIDsToCheck(at: now) where draft.base.settledUntil(id, at: now) == nil {
            guard allocator.draft.accepts(.service, id), let service = allocator.draft.store.services[id]
            else {
                allocator.draft.unsettle(id)
                continue
            }
            allocator.allocate(service)
        }
        for id in tasks {
            guard allocator.draft.accepts(.task, id), let task = allocator.draft.store.tasks[id] else {
                break
            }
            allocator.allocate(task)
        }
        return allocator.draft
    }

    private init(_ tasks: [ObjectID], draft: StoreDraft, now: Timestamp, facts: AllocationFacts) {
        (self.draft, self.now, self.facts) = (draft, now, facts)
        replacements = Replacement.all(in: draft.store, among: tasks)
        predecessorIDs = Dictionary(uniqueKeysWithValues: replacements.map { ($0.taskID, $0.predecessorID) })
    }

    // MARK: Networks

    private mutating func allocate(_ network: Network) {
        var network = network
        let asked = network.spec.ipamOptions?.configs?.first { !$0.isIPv6 }
        guard let chosen = asked?.subnet.flatMap({ IPv4Subnet($0) })?.canonical ?? freeSubnet(for: network) else {
            return
        }
        let subnet = DualStack.fit(chosen, to: network.ipv6Subnet)
        let gateway = asked?.gateway.flatMap { IPv4Address($0) } ?? subnet.network.advanced(by: 1)
        (network.subnet, network.gateway) = (subnet, gateway)
        network.driverState = Driver(name: network.spec.driverName)
        if network.spec.isOverlay {
            let taken = Set(draft.store.networks.sorted.compactMap(\.vni))
            let free = network.spec.askedVNI.flatMap { taken.contains($0) ? nil : $0 }
            let vni = free ?? (Self.firstVNI...).lazy.first { !taken.contains($0) } ?? Self.firstVNI
            network.vni = vni
            network.driverState?.options = ["com.docker.network.driver.overlay.vxlanid_list": String(vni)]
        }
        network.ipam = IPAM(
            driver: Driver(name: "default"),
            configs: [
                IPAMConfig(subnet: subnet.description, range: asked?.range, gateway: gateway.description)
            ])
        if let mapping = network.ipv6Mapping {
            network.ipam?.configs?.append(
                IPAMConfig(subnet: mapping.ipv6.description, gateway: mapping.address(for: gateway).description))
        }
        draft.put(.network(network))
    }

    private func freeSubnet(for network: Network) -> IPv4Subnet? {
        let pools = SubnetPools(draft.store, hostRoutes: facts.hostRoutes)
        return network.spec.ingress == true ? pools.ingressSubnet() : pools.ordinarySubnet()
    }

    // MARK: Services

    private mutating func allocate(_ service: Service) {
        var service = service
        let spec = service.spec.endpointSpec ?? EndpointSpec()
        var endpoint = service.endpoint
        let ports = PortAllocation.ports(of: service, in: draft.store, skipping: facts.daemonPorts)
        if endpoint.ports ?? [] != ports { endpoint.ports = ports.isEmpty ? nil : ports }
        endpoint.spec = spec
        var wanted = service.spec.isVirtualIP ? service.spec.attachments.compactMap(\.target) : []
        // Nobody balances where each node has a network of its own: the service's name stands for its tasks.
        wanted.removeAll { draft.store.networks[$0]?.spec.isOverlay == false }
        if service.hasIngressPorts, service.spec.isVirtualIP, let ingress = ingress {
            wanted.insert(ingress.id, at: 0)
        }
        let wantedIDs: Set<ObjectID?> = Set(wanted)
        var addresses = (endpoint.virtualIPs ?? []).filter { wantedIDs.contains($0.networkID) }
        var served: Set<ObjectID> = service.networksWithVirtualIP
        for id in wanted where !served.contains(id) {
            guard let network = draft.store.networks[id], let subnet = network.subnet,
                let address = freeAddress(on: network)
            else { continue }
            books[id]?.take(address)
            served.insert(id)
            addresses.append(
                EndpointVirtualIP(networkID: id, addr: IPv4Subnet(address, prefixLength: subnet.prefixLength))
            )
        }
        endpoint.virtualIPs = addresses.isEmpty ? nil : addresses
        networksWithVirtualIP[service.id] = served.filter(wantedIDs.contains)
        let lacksNumber = ports.contains { !$0.isHostMode && ($0.publishedPort ?? 0) == 0 }
        if addresses.count < wanted.count || lacksNumber { draft.unsettle(service.id) }
        guard endpoint != service.endpoint else { return }
        service.endpoint = endpoint
        draft.put(.service(service))
    }

    // MARK: Tasks

    private mutating func allocate(_ task: SwarmTask) {
        guard var service = task.serviceID.flatMap({ draft.store.services[$0] }) else {
            if task.isAttachment { allocate(attachment: task) }
            return
        }
        // A plan that is full of a service's tasks has not come to the service: they would be published nowhere.
        if networksWithVirtualIP[service.id] == nil {
            allocate(service)
            service = draft.store.services[service.id] ?? service
        }
        var task = task
        let endpoint = taskEndpoints[service.id] ?? service.endpoint.taskCopy
        (task.endpoint, taskEndpoints[service.id]) = (endpoint.withTargets(of: task.endpoint?.spec), endpoint)
        var targets: [(Network, [String]?)] = []
        if service.hasIngressPorts, let ingress = ingress { targets.append((ingress, nil)) }
        for attachment in (task.spec.networks?.isEmpty == false ? task.spec.networks : service.spec.networks) ?? [] {
            guard let network = attachment.target.flatMap({ draft.store.networks[$0] }) else { continue }
            targets.append((network, attachment.aliases))
        }
        let served: Set<ObjectID> = networksWithVirtualIP[service.id] ?? []
        var attachments: [NetworkAttachment] = []
        for (network, aliases) in targets {
            guard !network.spec.isConfiguredByNodes else {
                attachments.append(Self.attachment(to: network, at: nil, aliases))
                continue
            }
            guard let subnet = network.subnet else {
                return fail(
                    task, "no free subnet for network \(network.spec.name) in the swarm's address pools")
            }
            guard served.contains(network.id) || !service.needsVirtualIP(on: network),
                let address = freeAddress(on: network, for: task.id)
            else {
                reclaimAddress(for: task, on: network)
                return fail(
                    task, "could not find an available IP on network \(network.spec.name) (\(subnet))")
            }
            attachments.append(
                Self.attachment(to: network, at: IPv4Subnet(address, prefixLength: subnet.prefixLength), aliases))
        }
        for attachment in attachments {
            if let address = attachment.addresses?.first?.address {
                books[attachment.network.id]?.assign(address, to: task.id)
            }
        }
        task.networksAttachments = attachments.isEmpty ? nil : attachments
        task.status.state = .pending
        task.status.timestamp = now
        task.status.message = "pending task scheduling"
        task.status.setError(nil)
        draft.put(.task(task))
    }

    /// - Parameter address: nil leaves it to the task's node.
    private static func attachment(
        to network: Network, at address: IPv4Subnet?, _ aliases: [String]?
    ) -> NetworkAttachment {
        NetworkAttachment(
            network: AttachedNetwork(
                id: network.id, version: network.version, createdAt: network.createdAt,
                updatedAt: network.updatedAt, spec: network.spec, driverState: network.driverState,
                ipamOptions: network.ipam),
            addresses: address.map { [$0] }, aliases: aliases)
    }

    /// A standalone container's address; the container is on its node already, so that no scheduler is asked.
    private mutating func allocate(attachment: SwarmTask) {
        var task = attachment
        let asked = task.spec.networks?.first
        guard let network = asked?.target.flatMap({ draft.store.networks[$0] }) else {
            // Removed meanwhile.
            return draft.remove(.task, task.id)
        }
        var given: IPv4Subnet?
        if !network.spec.isConfiguredByNodes {
            guard let subnet = network.subnet, let free = freeAddress(on: network) else {
                return fail(task, "could not find an available IP on network \(network.spec.name)")
            }
            var address = free
            if let wanted = asked?.wantedAddress {
                guard books[network.id]?.isTaken(wanted) != true else {
                    return fail(task, "Address already in use")
                }
                address = wanted
            }
            books[network.id]?.take(address)
            given = IPv4Subnet(address, prefixLength: subnet.prefixLength)
        }
        task.networksAttachments = [Self.attachment(to: network, at: given, asked?.aliases)]
        (task.status.state, task.status.timestamp) = (.assigned, now)
        task.status.setError(nil)
        task.status.message = "address assigned"
        draft.put(.task(task))
    }

    private mutating func fail(_ task: SwarmTask, _ reason: String) {
        guard task.status.err != reason else { return }
        var task = task
        task.status.timestamp = now
        task.status.setError(reason, .noAddress)
        draft.put(.task(task))
    }

    /// Gives up the predecessor on a node that is down, if it holds the address that the task is waiting for.
    /// Otherwise the slot would stay empty until the node returns.
    private mutating func reclaimAddress(for task: SwarmTask, on network: Network) {
        guard let id = predecessorIDs[task.id], var lost = draft.store.tasks[id], lost.isAbandoned == true,
            !lost.status.state.isTerminal, lost.address(on: network.id) != nil,
            draft.store.nodes[lost.nodeID ?? ""]?.cannotStop(lost) == true, draft.accepts(.task, id)
        else { return }
        (lost.status.state, lost.status.timestamp) = (.orphaned, now)
        lost.status.message = "node is down and the replacement task needs the IP address"
        draft.put(.task(lost))
    }

    /// - Parameter taskID: nil for a virtual IP.
    private mutating func freeAddress(on network: Network, for taskID: ObjectID? = nil) -> IPv4Address? {
        if books[network.id] == nil {
            let book = AddressBook(of: network, in: draft, replacements: replacements)
            books[network.id] = book
        }
        guard let taskID else { return books[network.id]?.nextFree() }
        return books[network.id]?.offer(to: taskID)
    }
}
