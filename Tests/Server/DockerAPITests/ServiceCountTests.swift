import DockerAPI
import Store
import SwarmCore
import SwarmModel
import Testing

@Suite struct ServiceCountTests {
    @Test(arguments: [("ready", UInt64(1)), ("unknown", 1), ("down", 0)])
    func `a task on a down node does not count as running`(state: String, count: UInt64) {
        var node = Node(id: "n1", spec: NodeSpec(role: "worker", availability: "active"))
        node.status.state = state
        let service = Service(id: "s1", spec: ServiceSpec(name: "db"))
        var task = SwarmTask(id: "t1")
        (task.serviceID, task.nodeID, task.desiredState, task.status.state) = ("s1", "n1", .running, .running)
        var store = ObjectStore()
        let actions: [StoreAction] = [.create(.node(node)), .create(.service(service)), .create(.task(task))]
        #expect(store.apply(Transaction(actions: actions, time: .zero), at: 1).rejected.isEmpty)
        #expect(store.status(of: service).runningTasks == count)
    }
}
