import HashTreeCollections
package import SwarmModel

/// What one service contributes to the swarm's limits.
package struct ServiceUsage: Sendable {
    /// The approximate size of one port in the Raft log.
    private static let portBytes = 80
    /// A task lists a port in its endpoint's specification, in its endpoint and, in host mode, in its status.
    private static let portCopies = 3

    /// Replicas or job completions, up to the limit per service; nil for one task on each node.
    let tasks: Int?
    /// The size of the data that each task copies from the service and its networks.
    package let bytesPerTask: Int
    let ports: Int
    let dynamicPorts: Int

    /// What a write of the service changes: its own usage, and that of its sidecars.
    package static func changes(
        by service: Service, isRemoved: Bool = false, in store: ObjectStore
    ) -> [(ObjectID, ServiceUsage?)] {
        store.sidecars(of: service).map {
            ($0.id, ServiceUsage($0, in: store, countedLike: isRemoved ? $0.spec : service.spec))
        } + [(service.id, isRemoved ? nil : ServiceUsage(service, in: store))]
    }

    package init(_ service: Service, in store: ObjectStore, countedLike other: ServiceSpec? = nil) {
        let spec = service.spec
        let model: ServiceSpec = other ?? store.partner(of: spec)?.spec ?? spec
        let (wanted, limit) =
            model.isJob ? (model.totalCompletions, SwarmLimit.jobCompletions) : (model.replicas, SwarmLimit.replicas)
        tasks = model.isGlobal ? nil : min(Int(clamping: wanted), limit.maximum)
        ports = spec.endpointSpec?.ports?.count ?? 0
        dynamicPorts = spec.endpointSpec?.ports?.count(where: \.isDynamic) ?? 0
        let networks = spec.attachments.compactMap { store.networks[$0.target ?? ""] }
        let copiedPorts = spec.endpointSpec?.taskCopy.ports?.count ?? 0
        let networkBytes = networks.reduce(0) { $0 + SwarmLimit.size(of: $1.spec) }
        bytesPerTask =
            spec.sizeWithoutPorts + networkBytes + copiedPorts * Self.portBytes * Self.portCopies
            + (service.registryAuth?.utf8.count ?? 0)
    }
}

/// Running totals for the limits per swarm. The store derives them from its objects and does not persist them.
package struct SwarmUsage: Sendable {
    /// The approximate size of a secret or config without its data and labels.
    private static let fileOverheadBytes = 128

    package private(set) var ports = 0
    package private(set) var dynamicPorts = 0
    /// The size of all secrets and configs.
    package private(set) var fileBytes = 0
    private var fileBytesByStack: TreeDictionary<String, Int> = [:]
    private var resourcesByKind: [String: (count: Int, bytes: Int)] = [:]
    private var fixedTasks = 0
    private var fixedBytes = 0
    private var tasksPerNode = 0
    private var bytesPerNode = 0
    private var services: TreeDictionary<ObjectID, ServiceUsage> = [:]

    package func tasks(nodes: Int) -> Int { fixedTasks + tasksPerNode * nodes }
    package func taskBytes(nodes: Int) -> Int { fixedBytes + bytesPerNode * nodes }
    package func bytesPerTask(of service: ObjectID) -> Int { services[service]?.bytesPerTask ?? 0 }
    package func fileBytes(ofStack stack: String?) -> Int { fileBytesByStack[stack ?? ""] ?? 0 }
    package func resources(ofKind kind: String) -> (count: Int, bytes: Int) { resourcesByKind[kind] ?? (0, 0) }

    /// How many slots of a replicated service or job the leader fills at most.
    ///
    /// This is less than the service requests only if it was stored before the limits existed.
    package func slotLimit(of id: ObjectID) -> Int {
        guard let usage = services[id], let tasks = usage.tasks else { return .max }
        return min(tasks, max(1, SwarmLimit.taskBytes.maximum / max(1, usage.bytesPerTask)))
    }

    /// Replaces a service's usage; nil removes the service.
    package mutating func set(_ usage: ServiceUsage?, of id: ObjectID) {
        if let old = services[id] { add(old, sign: -1) }
        if let usage { add(usage, sign: 1) }
        services[id] = usage
    }

    /// Accounts for a secret or config that is created, changed or removed.
    package mutating func replaceFile(_ old: StoreObject?, with new: StoreObject?) {
        add(file: old, sign: -1)
        add(file: new, sign: 1)
    }

    /// Accounts for a custom resource that is created, changed or removed.
    package mutating func replaceResource(_ old: StoreObject?, with new: StoreObject?) {
        if case .resource(let resource) = old { add(resource.spec, sign: -1) }
        if case .resource(let resource) = new { add(resource.spec, sign: 1) }
    }

    private mutating func add(_ resource: CustomResourceSpec, sign: Int) {
        let (count, bytes): (Int, Int) = resources(ofKind: resource.kind)
        resourcesByKind[resource.kind] = (count + sign, bytes + sign * resource.size)
    }

    private mutating func add(file: StoreObject?, sign: Int) {
        let stack: String
        switch file {
        case .secret(let secret): stack = secret.spec.labels?[StackLabel.namespace] ?? ""
        case .config(let config): stack = config.spec.labels?[StackLabel.namespace] ?? ""
        default: return
        }
        let change: Int = sign * Self.size(ofFile: file)
        let total: Int = fileBytes(ofStack: stack) + change
        fileBytes += change
        fileBytesByStack[stack] = total == 0 ? nil : total
    }

    private mutating func add(_ usage: ServiceUsage, sign: Int) {
        ports += sign * usage.ports
        dynamicPorts += sign * usage.dynamicPorts
        // The service holds a copy, too.
        fixedBytes += sign * usage.bytesPerTask * (1 + (usage.tasks ?? 0))
        if let tasks = usage.tasks {
            fixedTasks += sign * tasks
        } else {
            tasksPerNode += sign
            bytesPerNode += sign * usage.bytesPerTask
        }
    }

    private static func size(ofFile object: StoreObject?) -> Int {
        func size(_ data: String?, _ labels: [String: String]?, _ drivers: Driver?...) -> Int {
            let driverBytes = drivers.reduce(0) { $0 + ($1.map { SwarmLimit.size(of: $0) } ?? 0) }
            return fileOverheadBytes + (data?.utf8.count ?? 0) + SwarmLimit.size(ofLabels: labels) + driverBytes
        }
        switch object {
        case .secret(let secret):
            return size(secret.spec.data, secret.spec.labels, secret.spec.driver, secret.spec.templating)
        case .config(let config): return size(config.spec.data, config.spec.labels, config.spec.templating)
        default: return 0
        }
    }
}
