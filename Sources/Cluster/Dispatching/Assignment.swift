package import Store
package import SwarmCore
package import SwarmModel

/// Everything one node must know to run its tasks: its part of the store, and nothing else.
package struct Assignment: Sendable, Equatable, Codable {
    package var nodeID: ObjectID
    package var tasks = TaskList()
    /// The networks of those tasks, and the ingress network on every node.
    package var networks: [Network] = []
    package var secrets: [Secret] = []
    package var configs: [Config] = []
    /// Services with an address or a name on those networks, and what they have there.
    package var services = KeyedList<ServiceEndpoints>()

    package init(nodeID: ObjectID) { self.nodeID = nodeID }
}

/// An assignment as a node keeps it over its restarts.
package struct HeldAssignment: Sendable, Equatable, Codable {
    /// Versions of objects compare within one epoch only.
    package var epoch: UInt64
    package var assignment: Assignment

    package init(epoch: UInt64, assignment: Assignment) { (self.epoch, self.assignment) = (epoch, assignment) }
}

/// One service as names and balancers see it.
package struct ServiceEndpoints: Sendable, Equatable, Codable, Identifiable {
    package var id: ObjectID
    package var name: String
    package var isRoundRobin: Bool
    package var virtualIPs: [ObjectID: IPv4Address] = [:]
    package var aliases: [ObjectID: [String]] = [:]
    /// The networks that the service's tasks join.
    package var networks: [ObjectID] = []
    package var ports: [PortConfig] = []
    /// The tasks that have a node and have not ended, on all nodes: who is on the same networks is told the same.
    package var endpoints = KeyedList<TaskEndpoint>()
    /// The service's `com.swarmd.*` options, for balancers and DNS; nil if it has none.
    package var optionLabels: [String: String]?
    /// The share of new connections that goes to the canary endpoints; nil without a canary.
    package var canaryShare: Share?
    /// When the faults of the `fault.*` options end.
    package var faultExpiry: Timestamp?
    /// The name of the service's stack.
    package var stack: String?
    /// The host names of its slots, which exist in the swarm or nowhere.
    package var slotHostnames: [String]?
    /// See ``ImposedRules/checksCallers``.
    package var checksCallers: Bool?

    package var options: ServiceOptions { ServiceOptions(labels: optionLabels) }

    package init(id: ObjectID, name: String, isRoundRobin: Bool) {
        (self.id, self.name, self.isRoundRobin) = (id, name, isRoundRobin)
    }
}

/// One task that may send traffic, and take some when it serves.
package struct TaskEndpoint: Sendable, Equatable, Codable, Identifiable {
    package var id: ObjectID { taskID }
    package var taskID: ObjectID
    /// Where it runs: whoever holds that node for dead sends it nothing.
    package var nodeID: ObjectID
    /// `web.1`.
    package var taskName: String
    /// Empty until the task's process has started.
    package var containerID: String
    package var hostname: String
    package var addresses: [ObjectID: IPv4Address]
    /// Runs, is healthy and is to go on: balancers and a service's names hold only such tasks. The others must be
    /// reachable, too: a container may call out before anybody calls it, and while it drains.
    package var isServing: Bool
    /// The node's address in the store, for who has not heard of it by gossip.
    package var nodeAddress: IPv4Address?
    /// True if the task gets only the service's ``ServiceEndpoints/canaryShare``.
    package var isCanary: Bool?
    /// True if the task is on a dual-stack network.
    package var isDualStack: Bool?
    /// True if the task is cut off from its networks.
    package var isQuarantined: Bool?
    /// True if the task's node is down, but the task has not been replaced. Its connections are kept.
    package var isAwaited: Bool?
    /// Set if the task does not serve, but its own names may resolve.
    package var nameClaim: NameClaim?
    /// Nil without a `primary.*` probe.
    package var role: TaskRole?
    /// The ``VersionTargets`` of a task whose version has other target ports than its service has now.
    package var targets: [String: UInt32]?
    /// The ports to which the edge connects in the task's version.
    package var edgePorts: [UInt16]?
    /// Nil if the task does not serve, or its sockets are unknown.
    package var listening: TaskListening?

    /// Whether the service's virtual IP and published ports may lead to it.
    package var takesTraffic: Bool { isServing && role ?? .primary == .primary }

    package init(
        taskID: ObjectID, nodeID: ObjectID, taskName: String, containerID: String, hostname: String,
        addresses: [ObjectID: IPv4Address], isServing: Bool = true, nodeAddress: IPv4Address? = nil
    ) {
        (self.taskID, self.nodeID) = (taskID, nodeID)
        (self.isServing, self.nodeAddress) = (isServing, nodeAddress)
        (self.taskName, self.containerID) = (taskName, containerID)
        (self.hostname, self.addresses) = (hostname, addresses)
    }
}

extension Assignment {
    /// One node's part of the store, derived afresh from each snapshot.
    package init(of store: ObjectStore, node nodeID: ObjectID) {
        var directory = EndpointDirectory()
        self.init(of: store, node: nodeID, &directory)
    }

    /// - Parameter directory: what is known already of that store's services.
    init(of store: ObjectStore, node nodeID: ObjectID, _ directory: inout EndpointDirectory) {
        self.init(withoutServicesOf: store, node: nodeID)
        services = KeyedList(directory.services(on: networks.map(\.id), in: store))
    }

    init(withoutServicesOf store: ObjectStore, node nodeID: ObjectID) {
        self.init(nodeID: nodeID)
        store.forEachTask(onNode: nodeID) { if $0.status.state >= .assigned { tasks.put($0.asAssigned) } }
        var networkIDs: Set<ObjectID> = []
        var secretIDs: Set<ObjectID> = []
        var configIDs: Set<ObjectID> = []
        tasks.visit { task in
            guard !task.status.state.isTerminal else { return }
            for attachment in task.networksAttachments ?? [] { networkIDs.insert(attachment.network.id) }
            secretIDs.formUnion((task.spec.containerSpec?.secrets ?? []).map(\.secretID))
            configIDs.formUnion((task.spec.containerSpec?.configs ?? []).map(\.configID))
        }
        networks = store.networks.sorted.filter { networkIDs.contains($0.id) || $0.spec.ingress == true }
        secrets = secretIDs.sorted().compactMap { store.secrets[$0] }
        configs = configIDs.sorted().compactMap { store.configs[$0] }
    }
}

extension TaskEndpoint {
    /// - Parameter node: the name of the task's machine, which the task's own host name may be made from.
    package init(_ task: SwarmTask, containerID: String, node: String) {
        var addresses: [ObjectID: IPv4Address] = [:]
        for attachment in task.networksAttachments ?? [] {
            addresses[attachment.network.id] = attachment.addresses?.first?.address
        }
        self.init(
            taskID: task.id, nodeID: task.nodeID ?? "", taskName: task.displayName, containerID: containerID,
            hostname: TaskTemplate.hostname(of: task, on: node), addresses: addresses)
        if task.networksAttachments?.contains(where: \.network.isDualStack) == true { isDualStack = true }
        edgePorts = task.edgePorts?.map(\.number)
    }

    /// The task as other nodes must know it; nil before it has a node and after it has ended.
    /// - Parameter node: where it runs; a node that is down serves nobody.
    package init?(seenFromAfar task: SwarmTask, on node: Node?) {
        guard task.nodeID != nil, task.status.state >= .assigned, !task.status.state.isTerminal else { return nil }
        let serves = task.isServing(on: node)
        self.init(
            task, containerID: task.status.startedContainer?.containerID ?? "", node: node?.description.hostname ?? "")
        (isServing, role) = (serves, task.role)
        if serves { listening = TaskListening(of: task, with: task.status) }
        if !task.isAttachment, node?.status.state != "down" {
            nameClaim = NameClaim(task.status, desired: task.desiredState, isQuarantined: task.quarantine != nil)
        }
        if node?.status.state == "down", task.desiredState <= .running,
            task.options.rescheduleAfter != nil || task.mayHoldLease
        {
            isAwaited = true
        }
        if task.quarantine != nil { isQuarantined = true }
        nodeAddress = node?.status.addr.flatMap { IPv4Address($0) }
    }
}
