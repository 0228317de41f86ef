import Dispatching
import Store
import SwarmCore
import SwarmModel
import Testing

/// The dispatcher compares only the services that it is told have changed.
@Suite struct IncrementalDispatchTests {
    private var store = ObjectStore()
    private var dispatcher = Dispatcher(claim: LeaderClaim(epoch: 0, term: 1, nodeID: "m1"), at: .zero)
    private var agent = AgentSession(nodeID: "w1", epoch: 0, seed: 1)
    private var generator = SeededGenerator(seed: 9)

    private mutating func pick(_ count: Int) -> Int { Int.random(in: 0..<count, using: &generator) }

    private mutating func apply(_ actions: [StoreAction]) {
        _ = store.apply(Transaction(actions: actions, time: .zero), at: store.index + 1)
    }

    private mutating func deliver(_ messages: [Dispatcher.Outgoing]) {
        for outgoing in messages where outgoing.node == "w1" {
            var effects = agent.receive(.received(outgoing.message, from: "m1"), at: .zero)
            if agent.nextDeadline == .zero { effects += agent.receive(.deadlineReached, at: .zero) }
            for case .send(let answer, _) in effects {
                deliver(dispatcher.receive(answer, from: "w1", store, managers: ["m1"], at: .zero).messages)
            }
        }
    }

    private mutating func changeService(_ id: ObjectID) {
        var service = store.services[id] ?? Service(id: id)
        service.spec.name = id
        service.spec.taskTemplate.networks = ["a", "b"].filter { _ in pick(2) == 0 }.map {
            NetworkAttachmentConfig(target: $0)
        }
        let address = IPv4Subnet(IPv4Address(UInt32(pick(3))), prefixLength: 24)
        service.endpoint.ports = pick(3) == 0 ? [PortConfig(targetPort: 80, publishedPort: 8080)] : nil
        service.endpoint.virtualIPs = [EndpointVirtualIP(networkID: ["a", "ingress"][pick(2)], addr: address)]
        let write: StoreAction = store.services.contains(id) ? .update(.service(service)) : .create(.service(service))
        apply([pick(4) == 0 ? .remove(.service, id) : write])
        reshape(id)
    }

    private mutating func reshape(_ id: ObjectID) {
        dispatcher.servicesChanged([id])
        deliver(dispatcher.storeChanged(store, managers: ["m1"], nodes: ["w1", "w2"], at: .zero))
    }

    private mutating func changeTask(_ id: ObjectID) {
        var task = store.tasks[id] ?? SwarmTask(id: id)
        if task.serviceID == nil {
            (task.serviceID, task.nodeID) = ("s\(pick(6))", "w\(1 + pick(2))")
            let address = IPv4Subnet(IPv4Address(UInt32(10 + pick(100))), prefixLength: 24)
            let network = AttachedNetwork(id: ["a", "b"][pick(2)])
            task.networksAttachments = [NetworkAttachment(network: network, addresses: [address])]
        }
        task.status.state = [.assigned, .running, .failed][pick(3)]
        let write: StoreAction = store.tasks.contains(id) ? .update(.task(task)) : .create(.task(task))
        apply([pick(4) == 0 ? .remove(.task, id) : write])
        // The tasks of a removed service decide which nodes hold it.
        if let service = task.serviceID, !store.services.contains(service) { return reshape(service) }
        var changes = TaskChanges()
        changes.insert(task)
        deliver(
            dispatcher.storeChanged(
                store, managers: ["m1"], nodes: [task.nodeID ?? ""], services: [task.serviceID ?? ""], tasks: changes,
                at: .zero))
    }

    @Test mutating func `after every random change the node holds what a full derivation gives`() {
        apply([.create(.cluster(Cluster(id: "c"))), .create(.node(Node(id: "w1"))), .create(.node(Node(id: "w2")))])
        for name in ["a", "b", "ingress"] {
            apply([.create(.network(Network(id: name, spec: NetworkSpec(name: name, ingress: name == "ingress"))))])
        }
        deliver(dispatcher.storeChanged(store, managers: ["m1"], at: .zero))
        for _ in 0..<600 {
            if pick(2) == 0 { changeService("s\(pick(6))") } else { changeTask("t\(pick(8))") }
            #expect(agent.assignment == Assignment(of: store, node: "w1"))
        }
    }
}
