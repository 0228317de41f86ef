import HashTreeCollections
package import SwarmCore
package import SwarmModel

/// All replicated objects at one log index. Copying it is a snapshot (persistent tables, decision 2).
package struct ObjectStore: Sendable {
    /// The log index of the last applied transaction.
    package internal(set) var index: UInt64 { get { fields.index } _modify { yield &fields.index } }
    package internal(set) var cluster: Cluster? { get { fields.cluster } _modify { yield &fields.cluster } }
    package internal(set) var nodes: Table<Node> { get { fields.nodes } _modify { yield &fields.nodes } }
    package internal(set) var services: Table<Service> { get { fields.services } _modify { yield &fields.services } }
    package internal(set) var networks: Table<Network> { get { fields.networks } _modify { yield &fields.networks } }
    package internal(set) var secrets: Table<Secret> { get { fields.secrets } _modify { yield &fields.secrets } }
    package internal(set) var configs: Table<Config> { get { fields.configs } _modify { yield &fields.configs } }
    package internal(set) var tasks: Table<SwarmTask> { get { fields.tasks } _modify { yield &fields.tasks } }
    package internal(set) var resources: Table<CustomResource> {
        get { fields.resources } _modify { yield &fields.resources }
    }
    /// The record of the feature level. A leader writes it before anything else.
    package internal(set) var featureUse: FeatureUse? {
        get { fields.featureUse } _modify { yield &fields.featureUse }
    }
    /// Parts of the snapshot outside any object that this build does not know.
    package internal(set) var unknownFields: UnknownFields {
        get { fields.unknownFields } _modify { yield &fields.unknownFields }
    }
    package internal(set) var freed: FreedAddresses { get { fields.freed } _modify { yield &fields.freed } }
    /// Tasks that wait for the planner: for their addresses, for a node, to be forgotten.
    var newTasks: ChangeSet { get { fields.newTasks } _modify { yield &fields.newTasks } }
    var pendingTasks: ChangeSet { get { fields.pendingTasks } _modify { yield &fields.pendingTasks } }
    var removableTasks: TreeSet<ObjectID> { get { fields.removableTasks } _modify { yield &fields.removableTasks } }
    var downNodes: TreeSet<ObjectID> { get { fields.downNodes } _modify { yield &fields.downNodes } }
    /// The oldest version of each node that is known to have its current spec. An image does not keep it.
    var nodeSpecVersions: TreeDictionary<ObjectID, UInt64> {
        get { fields.nodeSpecVersions } _modify { yield &fields.nodeSpecVersions }
    }
    /// What the planner found out about this history; travels with snapshots, is no part of images.
    package var settled: SettledServices { get { fields.settled } _modify { yield &fields.settled } }
    /// Empty outside the simulator.
    package var mutations: PlanMutations { get { fields.mutations } _modify { yield &fields.mutations } }
    /// The index at which a service or one of its tasks last changed.
    var changedAt: TreeDictionary<ObjectID, UInt64> { get { fields.changedAt } _modify { yield &fields.changedAt } }
    /// The entries of `changedAt` as a set, which can be compared quickly with an earlier version of itself.
    var serviceChanges: TreeSet<ServiceChange> {
        get { fields.serviceChanges } _modify { yield &fields.serviceChanges }
    }
    /// The last change of what all services depend on: the cluster, its feature level, `ingress` and stack policies.
    package internal(set) var surroundingsChangedAt: UInt64 {
        get { fields.surroundingsChangedAt } _modify { yield &fields.surroundingsChangedAt }
    }
    var tasksByService: MultiIndex { get { fields.tasksByService } _modify { yield &fields.tasksByService } }
    var tasksByNode: MultiIndex { get { fields.tasksByNode } _modify { yield &fields.tasksByNode } }
    var bookings: TreeDictionary<ObjectID, NodeBooking> { get { fields.bookings } _modify { yield &fields.bookings } }
    var tasksByNetwork: MultiIndex { get { fields.tasksByNetwork } _modify { yield &fields.tasksByNetwork } }
    var servicesByNetwork: MultiIndex { get { fields.servicesByNetwork } _modify { yield &fields.servicesByNetwork } }
    /// Removed services that still have tasks.
    var removedServices: TreeSet<ObjectID> { get { fields.removedServices } _modify { yield &fields.removedServices } }
    var resourcesByKind: MultiIndex { get { fields.resourcesByKind } _modify { yield &fields.resourcesByKind } }
    /// Jobs by the lower-cased names in their `cron.after`.
    var jobsByParent: MultiIndex { get { fields.jobsByParent } _modify { yield &fields.jobsByParent } }
    var sidecarIndex: SidecarIndex { get { fields.sidecarIndex } _modify { yield &fields.sidecarIndex } }
    package internal(set) var wantedTasks: WantedTaskCounts {
        get { fields.wantedTasks } _modify { yield &fields.wantedTasks }
    }
    package internal(set) var usage: SwarmUsage { get { fields.usage } _modify { yield &fields.usage } }
    package internal(set) var volumes: VolumeIndex { get { fields.volumes } _modify { yield &fields.volumes } }
    package internal(set) var databases: DatabaseIndex {
        get { fields.databases } _modify { yield &fields.databases }
    }
    package internal(set) var lookups: Lookups { get { fields.lookups } _modify { yield &fields.lookups } }

    package init() {}

    /// A service's tasks, oldest id order, whatever their state.
    package func tasks(ofService id: ObjectID) -> [SwarmTask] { tasksByService[id].compactMap { tasks[$0] } }
    package func tasks(onNode id: ObjectID) -> [SwarmTask] { tasksByNode[id].compactMap { tasks[$0] } }
    package func booking(ofNode id: ObjectID) -> NodeBooking { bookings[id] ?? NodeBooking() }
    /// Tasks without addresses, by identifier.
    package var newTaskIDs: [ObjectID] { newTasks.ids.sorted() }
    package var newTaskCount: Int { newTasks.count }
    /// Calls back with every task without a node, in no order.
    package func forEachPendingTask(_ body: (SwarmTask) -> Void) {
        for task in pendingTasks.ids { tasks.visit(task, body) }
    }
    /// Nodes that are down, by identifier.
    package var nodesDown: [Node] { downNodes.sorted().compactMap { nodes[$0] } }
    /// Whether only the node's status or description has changed since that version.
    package func hasSameSpec(_ node: Node, asVersion version: UInt64) -> Bool {
        version >= nodeSpecVersions[node.id, default: node.version.index] && version <= node.version.index
    }
    /// Tasks that are to be forgotten, by identifier.
    package var taskIDsToRemove: [ObjectID] { removableTasks.sorted() }
    /// Nodes that are gone while tasks that were given to them are not.
    package var lostNodes: [ObjectID] { tasksByNode.keys.filter { !nodes.contains($0) }.sorted() }
    /// Services that are gone while tasks of theirs are not.
    package var lostServices: [ObjectID] { removedServices.sorted() }
    /// The tasks that hold an attachment to a network, whatever their state.
    package func tasks(onNetwork id: ObjectID) -> [SwarmTask] { tasksByNetwork[id].compactMap { tasks[$0] } }
    /// Calls back with every task that holds an attachment to a network, in no order.
    package func forEachTask(onNetwork id: ObjectID, _ body: (SwarmTask) -> Void) {
        for task in tasksByNetwork.unordered(id) { tasks.visit(task, body) }
    }
    /// Calls back with every task of a service, in no order.
    package func forEachTask(ofService id: ObjectID, _ body: (SwarmTask) -> Void) {
        for task in tasksByService.unordered(id) { tasks.visit(task, body) }
    }
    /// Ends at the first match.
    package func containsTask(ofService id: ObjectID, where matches: (SwarmTask) -> Bool) -> Bool {
        tasksByService.unordered(id).contains { tasks[$0].map(matches) == true }
    }

    /// Calls back with every task that was given to a node, in no order.
    package func forEachTask(onNode id: ObjectID, _ body: (SwarmTask) -> Void) {
        for task in tasksByNode.unordered(id) { tasks.visit(task, body) }
    }
    /// The number of services and tasks on a network, including tasks that have ended.
    package func memberCount(ofNetwork id: ObjectID) -> Int {
        servicesByNetwork.unordered(id).count + tasksByNetwork.unordered(id).count
    }
    /// The services that are attached to a network by their spec or still hold an address on it.
    package func services(onNetwork id: ObjectID) -> [Service] {
        servicesByNetwork[id].compactMap { services[$0] }
    }
    /// The jobs that name this service in `cron.after`, by identifier.
    package func childJobIDs(of name: String) -> [ObjectID] { jobsByParent[name.lowercased()] }
    /// The custom resources of one kind, by identifier.
    package func resources(ofKind kind: String) -> [CustomResource] {
        resourcesByKind[kind].compactMap { resources[$0] }
    }
    package func resource(ofKind kind: String, named name: String) -> CustomResource? {
        resources.named(CustomResourceSpec.uniqueName(kind: kind, name: name))
    }

    @CopyOnWrite private var fields: Fields = Fields()

    private struct Fields: Sendable {
        var index: UInt64 = 0
        var cluster: Cluster?
        var nodes: Table<Node> = Table<Node>()
        var services: Table<Service> = Table<Service>()
        var networks: Table<Network> = Table<Network>()
        var secrets: Table<Secret> = Table<Secret>(isOrdered: false)
        var configs: Table<Config> = Table<Config>(isOrdered: false)
        var tasks: Table<SwarmTask> = Table<SwarmTask>(isOrdered: false)
        var resources: Table<CustomResource> = Table<CustomResource>()
        var featureUse: FeatureUse?
        var unknownFields: UnknownFields = UnknownFields()
        var freed: FreedAddresses = FreedAddresses()
        var newTasks: ChangeSet = ChangeSet()
        var pendingTasks: ChangeSet = ChangeSet()
        var removableTasks: TreeSet<ObjectID> = []
        var downNodes: TreeSet<ObjectID> = []
        var nodeSpecVersions: TreeDictionary<ObjectID, UInt64> = [:]
        var settled: SettledServices = SettledServices()
        var mutations: PlanMutations = []
        var changedAt: TreeDictionary<ObjectID, UInt64> = [:]
        var serviceChanges: TreeSet<ServiceChange> = []
        var surroundingsChangedAt: UInt64 = 0
        var tasksByService: MultiIndex = MultiIndex()
        var tasksByNode: MultiIndex = MultiIndex()
        var bookings: TreeDictionary<ObjectID, NodeBooking> = [:]
        var tasksByNetwork: MultiIndex = MultiIndex()
        var servicesByNetwork: MultiIndex = MultiIndex()
        var removedServices: TreeSet<ObjectID> = []
        var resourcesByKind: MultiIndex = MultiIndex()
        var jobsByParent: MultiIndex = MultiIndex()
        var sidecarIndex: SidecarIndex = SidecarIndex()
        var wantedTasks: WantedTaskCounts = WantedTaskCounts()
        var usage: SwarmUsage = SwarmUsage()
        var volumes: VolumeIndex = VolumeIndex()
        var databases = DatabaseIndex()
        var lookups: Lookups = Lookups()
    }
}

/// Reads one object of any kind.
extension ObjectStore {
    package func object(_ kind: ObjectKind, _ id: ObjectID) -> StoreObject? {
        switch kind {
        case .cluster: cluster.flatMap { $0.id == id ? .cluster($0) : nil }
        case .node: nodes[id].map { .node($0) }
        case .service: services[id].map { .service($0) }
        case .network: networks[id].map { .network($0) }
        case .secret: secrets[id].map { .secret($0) }
        case .config: configs[id].map { .config($0) }
        case .task: tasks[id].map { .task($0) }
        case .resource: resources[id].map { .resource($0) }
        }
    }
}

/// Which objects refer to another one; ids come out sorted, so that no hash order escapes.
struct MultiIndex: Sendable {
    private var members: TreeDictionary<ObjectID, TreeSet<ObjectID>> = [:]

    subscript(key: ObjectID) -> [ObjectID] { members[key].map { $0.sorted() } ?? [] }
    /// In no order.
    var keys: TreeDictionary<ObjectID, TreeSet<ObjectID>>.Keys { members.keys }
    func unordered(_ key: ObjectID) -> TreeSet<ObjectID> { members[key] ?? [] }

    mutating func insert(_ member: ObjectID, under key: ObjectID) { members[key, default: []].insert(member) }

    mutating func remove(_ member: ObjectID, under key: ObjectID) {
        members[key]?.remove(member)
        if members[key]?.isEmpty == true { members[key] = nil }
    }
}
