import Dispatching
import Store
import SwarmCore
import SwarmModel

/// What every node on one overlay network should hold.
///
/// It is derived from the store by rules of its own, not from assignments, so that their mistakes show.
struct NetworkExpectation: Sendable {
    private typealias Rows = [String: ExpectedTable.Row]

    let network: Network
    private var shared: [ExpectedTable] = []
    private var forwarding: ExpectedTable?
    private var policy: PolicyExpectation?
    /// By node: the forwarding keys of the node itself and of its tasks.
    private var localKeys: [ObjectID: [String]] = [:]
    /// By address: the task that has it, such as "task web.1 on node2".
    private(set) var owners: [String: String] = [:]

    private var isIngress: Bool { network.spec.ingress == true }

    init(_ network: Network, in store: ObjectStore, dataPaths: [ObjectID: IPv4Address]) {
        self.network = network
        let services = store.services(onNetwork: network.id).filter { service in
            isIngress
                ? service.endpoint.ports?.isEmpty == false
                : service.spec.attachments.contains { $0.target == network.id }
        }
        let tasks = store.tasks(onNetwork: network.id).filter {
            $0.nodeID != nil && $0.status.state >= .assigned && !$0.status.state.isTerminal
        }
        var byAddress: [String: SwarmTask] = [:]
        for task in tasks {
            guard let address = address(of: task) else { continue }
            byAddress[address] = task
            let name = (task.isAttachment ? "container " : "task ") + task.displayName
            owners[address] = "\(name) on \(store.name(ofNode: task.nodeID ?? ""))"
        }
        addServiceTables(services, tasks, store)
        policy = PolicyExpectation(network.id, services: services, tasks: byAddress, owners: owners)
        if network.vni != nil { addForwarding(Set(services.map(\.id)), tasks, store, dataPaths) }
    }

    func tables(for node: ObjectID) -> [ExpectedTable] {
        shared + (forwarding.map { [$0.emptying(localKeys[node] ?? [])] } ?? []) + (policy?.tables(for: node) ?? [])
    }

    private func address(of task: SwarmTask) -> String? {
        task.networksAttachments?.first { $0.network.id == network.id }?.addresses?.first?.address.description
    }

    private mutating func addServiceTables(_ services: [Service], _ tasks: [SwarmTask], _ store: ObjectStore) {
        let serving = Dictionary(grouping: tasks.filter { Self.isServing($0, store) }, by: \.serviceID)
        let containerNames = Set(tasks.filter(\.isAttachment).map { $0.displayName.lowercased() })
        var (endpoints, names, balancers): (Rows, Rows, Rows) = ([:], [:], [:])
        for service in services {
            let (name, options) = (service.spec.name, service.spec.options)
            let external = options.externalAddresses.filter { network.subnet?.contains($0) != true }
            let addresses = (serving[service.id] ?? []).compactMap(address) + external.map(\.description)
            endpoints[ObservedTable.key(.service, service.id)] = .init(subject: "service \(name)", values: addresses)

            // Canary tasks may have no share. Each node probes outside addresses itself.
            var listed = ExpectedTable.Row(subject: "", values: addresses)
            listed.optional = Set((serving[service.id] ?? []).filter(service.routesAsCanary).compactMap(address))
            if options.hasReadinessProbe { listed.optional.formUnion(external.map(\.description)) }
            var preferred = listed
            preferred.optional.formUnion(Self.lagging(serving[service.id] ?? []).compactMap(address))
            var balanced = preferred
            let members = (serving[service.id] ?? []).filter { $0.role ?? .primary != .primary }.compactMap(address)
            if !members.isEmpty { balanced = .init(subject: "", values: addresses.filter { !members.contains($0) }) }
            if options.lbPolicy == .preferLocal { balanced.match = .nonEmptySubset }

            let virtualIP = service.endpoint.virtualIPs?.first { $0.networkID == network.id }?.addr?.address
            if isIngress {
                for port in service.endpoint.ports ?? [] where !port.isHostMode && port.publishedPort ?? 0 != 0 {
                    balanced.subject = "published port \(ObservedTable.key(port)) of service \(name)"
                    balancers[ObservedTable.key(port)] = balanced
                }
                continue
            }
            var own = preferred
            if let virtualIP {
                balanced.subject = "virtual IP \(virtualIP) of service \(name)"
                balancers[virtualIP.description] = balanced
                if service.spec.endpointSpec?.mode != "dnsrr" { own = .init(subject: "", values: ["\(virtualIP)"]) }
            }
            // A standalone container of the same name shares the records.
            if containerNames.contains(name.lowercased()) { (own.match, listed.match) = (.anything, .anything) }
            (names[name], names["tasks." + name]) = (own, listed)
        }
        shared = [table(.endpoints, endpoints), table(isIngress ? .ports : .virtualIPs, balancers)]
        if !isIngress { shared.append(table(.dns, names)) }
    }

    private mutating func addForwarding(
        _ services: Set<ObjectID>, _ tasks: [SwarmTask], _ store: ObjectStore, _ dataPaths: [ObjectID: IPv4Address]
    ) {
        var rows: Rows = [:]
        for task in tasks {
            guard let key = address(of: task), let node = task.nodeID else { continue }
            var row = ExpectedTable.Row(subject: "\(owners[key] ?? "") (\(key))", values: [], match: .anything)
            // Other nodes may already have dropped the tasks of a lost node, or of a service that left the network.
            let isListed = task.isAttachment || services.contains(task.serviceID ?? "")
            if isListed, store.isUp(node), let path = dataPaths[node] {
                row.values = [ForwardingEntry.tunnel(to: path), ForwardingEntry.bridge, ForwardingEntry.neighbour]
                row.match = .exact
            }
            rows[key] = row
            localKeys[node, default: []].append(key)
        }
        // A machine that joined again has two nodes with one address. The one that is up comes last and counts.
        let nodes = isIngress ? store.nodes.ids : []
        for node in nodes.filter({ !store.isUp($0) }) + nodes.filter(store.isUp) {
            guard let path = dataPaths[node] else { continue }
            rows[ObservedTable.key(node: path)] = ExpectedTable.Row(
                subject: "node \(store.name(ofNode: node))",
                values: [ForwardingEntry.tunnel(to: path), ForwardingEntry.bridge],
                match: store.isUp(node) ? .exact : .anything)
            localKeys[node, default: []].append(ObservedTable.key(node: path))
        }
        forwarding = table(.forwarding, rows)
    }

    private func table(_ kind: TableID.Kind, _ rows: Rows) -> ExpectedTable {
        ExpectedTable(TableID(kind, network: network.id), rows)
    }

    /// The tasks that balancers may leave out, because others listen where they do not.
    private static func lagging(_ tasks: [SwarmTask]) -> [SwarmTask] {
        let kinds: [TaskListening?] = tasks.map { TaskListening(of: $0, with: $0.status) }
        guard Set(kinds.compactMap(\.self)).count > 1 else { return [] }
        return zip(tasks, kinds).filter { _, kind in
            kind.map { $0.isSilent || !$0.closed.isEmpty || !$0.awaited.isEmpty } ?? false
        }.map(\.0)
    }

    private static func isServing(_ task: SwarmTask, _ store: ObjectStore) -> Bool {
        task.isServing && store.isUp(task.nodeID ?? "")
    }
}

extension ObjectStore {
    func isUp(_ node: ObjectID) -> Bool { nodes[node].map { $0.status.state != "down" } ?? false }

    func name(ofNode id: ObjectID) -> String {
        nodes[id]?.description.hostname.flatMap { $0.isEmpty ? nil : $0 } ?? id
    }
}
