import Store
import SwarmCore
import SwarmModel
import Testing

@testable import Dispatching

/// A node that only balances a published service of 100 tasks.
@Suite struct WideServiceTests {
    private var store = ObjectStore()
    private var dispatcher = Dispatcher(claim: LeaderClaim(epoch: 0, term: 1, nodeID: "m1"), at: .zero)
    private var agent = AgentSession(nodeID: "w1", epoch: 0, seed: 1)
    private var managers = ["m1"]
    private var received: [AssignmentDelta] = []
    private var isCurrent: Bool { agent.assignment == Assignment(of: store, node: "w1") }

    @discardableResult
    private mutating func apply(_ actions: [StoreAction]) -> Commit {
        store.apply(Transaction(actions: actions, time: .zero), at: store.index + 1)
    }

    private func task(_ number: Int) -> SwarmTask {
        var task = SwarmTask(id: "t\(number)")
        (task.serviceID, task.nodeID, task.status.state) = ("web", "w2", .running)
        let address = IPv4Subnet(IPv4Address(UInt32(10 + number)), prefixLength: 16)
        task.networksAttachments = [NetworkAttachment(network: AttachedNetwork(id: "ingress"), addresses: [address])]
        return task
    }

    private mutating func open() {
        var service = Service(id: "web")
        service.spec.name = "web"
        service.endpoint.ports = [PortConfig(targetPort: 80, publishedPort: 8080)]
        service.endpoint.virtualIPs = [EndpointVirtualIP(networkID: "ingress", addr: IPv4Subnet("10.0.0.2/16"))]
        apply([.create(.cluster(Cluster(id: "c"))), .create(.node(Node(id: "w1"))), .create(.node(Node(id: "w2")))])
        apply([.create(.network(Network(id: "ingress", spec: NetworkSpec(name: "ingress", ingress: true))))])
        apply([.create(.service(service))] + (0..<100).map { .create(.task(task($0))) })
        deliver(dispatcher.storeChanged(store, managers: managers, at: .zero))
        received = []
    }

    private mutating func replace(_ number: Int) -> [Dispatcher.Outgoing] {
        let commit = apply([.remove(.task, "t\(number)"), .create(.task(task(number + 100)))])
        return dispatcher.storeChanged(store, managers: managers, by: [commit], at: .zero)
    }

    private mutating func deliver(_ messages: [Dispatcher.Outgoing]) {
        for outgoing in messages where outgoing.node == "w1" {
            if case .update(let update) = outgoing.message { received.append(update.delta) }
            var effects = agent.receive(.received(outgoing.message, from: "m1"), at: .zero)
            if agent.nextDeadline == .zero { effects += agent.receive(.deadlineReached, at: .zero) }
            answer(effects)
        }
    }

    private mutating func answer(_ effects: [AgentSession.Effect]) {
        for case .send(let message, _) in effects {
            deliver(dispatcher.receive(message, from: "w1", store, managers: managers, at: .zero).messages)
        }
    }

    @Test mutating func `a node that keeps up gets each change at once, without the other tasks`() {
        open()
        for number in 0..<150 { deliver(replace(number)) }
        #expect(isCurrent && received.count == 150)
        #expect(received.allSatisfy { $0.changed.isEmpty && $0.endpointChanges.map(\.count) == [2] })
    }

    @Test mutating func `a node that is behind skips to the newest state, and confirms nothing before`() {
        open()
        let waiting = (0..<300).flatMap { replace($0) }
        #expect(waiting.count <= dispatcher.configuration.updateWindow)
        #expect(dispatcher.position(of: "w1") == nil)
        deliver(waiting)
        answer(agent.receive(.deadlineReached, at: .zero + .seconds(1)))
        #expect(isCurrent && received.count == waiting.count + 1)
        #expect(dispatcher.position(of: "w1")?.version == agent.version)
    }

    @Test mutating func `a lost change is made up for`() {
        open()
        _ = replace(0)
        for number in 1...2 { deliver(replace(number)) }
        #expect(isCurrent && received.last?.endpointChanges.count == 1)
    }
}
