import Dispatching
import Store
import SwarmCore
import SwarmModel
import SwarmNode

extension NetworkInsight {
    /// What a manager knows. `own` are its node's tasks, whose addresses the store lacks where nodes give them.
    init(_ network: Network, in visible: Visibility, own: [SwarmTask] = []) {
        self.init(network: network)
        let store = visible.store
        for task in store.tasks(onNetwork: network.id) {
            guard task.status.state == .running, let containerID = task.status.containerStatus?.containerID,
                visible.includes(task), let address = self.address(of: own.first { $0.id == task.id } ?? task)
            else { continue }
            let nodeID = task.nodeID ?? ""
            add(
                Member(
                    name: task.containerName, containerID: containerID, address: address, nodeID: nodeID,
                    nodeAddress: store.nodes[nodeID]?.status.addr ?? "", serviceID: task.serviceID))
            guard let id = task.serviceID, balanced[id] == nil, let service = store.services[id] else { continue }
            let virtual = service.endpoint.virtualIPs?.first { $0.networkID == network.id }?.addr
            balanced[id] = Balanced(
                name: service.spec.name, virtualIP: virtual?.address, ports: service.endpoint.ports ?? [])
        }
        nodes = nodes.filter { store.nodes.contains($0.key) }
        guard network.spec.ingress == true else { return }
        let ready = store.nodes.sorted.filter { $0.status.state == "ready" }
        nodes = Dictionary(uniqueKeysWithValues: ready.map { ($0.id, $0.status.addr ?? "") })
    }

    /// What a worker knows from its assignment, which is what its resolver and its balancers use.
    init(
        _ network: Network, assigned services: [ServiceEndpoints], own: [SwarmTask], on node: LocalSwarmState,
        for principal: Principal
    ) {
        self.init(network: network, ownNode: node.nodeID)
        let ownTasks = Dictionary(own.map { ($0.id, $0) }) { first, _ in first }
        for service in services where principal.owns(service.stack.map { [StackLabel.namespace: $0] }) {
            for endpoint in service.endpoints where endpoint.isServing || !endpoint.containerID.isEmpty {
                let given = ownTasks[endpoint.taskID].flatMap { self.address(of: $0) }
                guard let address = given ?? self.address(of: endpoint) else { continue }
                // A standalone container comes as a service with the ID of its only task.
                let isTask = endpoint.taskID != service.id
                add(
                    Member(
                        name: isTask ? "\(endpoint.taskName).\(endpoint.taskID)" : endpoint.taskName,
                        containerID: endpoint.containerID, address: address, nodeID: endpoint.nodeID,
                        nodeAddress: endpoint.nodeAddress?.description ?? "", serviceID: isTask ? service.id : nil))
            }
            balanced[service.id] = Balanced(
                name: service.name, virtualIP: service.virtualIPs[network.id], ports: service.ports)
        }
        nodes[node.nodeID] = node.nodeAddress
    }

    private mutating func add(_ member: Member) {
        members.append(member)
        nodes[member.nodeID] = member.nodeAddress
    }

    private func address(of task: SwarmTask) -> IPv4Subnet? {
        task.networksAttachments?.first { $0.network.id == network.id }?.addresses?.first
    }

    private func address(of endpoint: TaskEndpoint) -> IPv4Subnet? {
        guard let address = endpoint.addresses[network.id], let subnet = network.subnet else { return nil }
        return IPv4Subnet(address, prefixLength: subnet.prefixLength)
    }
}
