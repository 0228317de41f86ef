import Dispatching
import LoadBalancer
import NameService
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// Which of a service's running tasks get traffic. Task N has the address N.
struct ListeningBackendTests {
    private var service = ServiceEndpoints(id: "web", name: "web", isRoundRobin: false)
    private let ports: [PortConfig] = [80, 443].map { PortConfig(targetPort: $0, publishedPort: 8000 + $0) }

    init() {
        service.networks = ["net"]
        service.virtualIPs = ["net": IPv4Address(100)]
        service.ports = ports
    }

    private mutating func add(_ status: TaskStatus, isCanary: Bool = false) {
        let number = UInt32(service.endpoints.count + 1)
        var task = SwarmTask(id: "t\(number)")
        task.endpoint = Endpoint(spec: EndpointSpec(ports: ports))
        var endpoint = TaskEndpoint(
            taskID: task.id, nodeID: "other", taskName: "web.\(number)", containerID: "", hostname: "",
            addresses: ["net": IPv4Address(number), "ingress": IPv4Address(number)])
        endpoint.listening = TaskListening(of: task, with: status)
        endpoint.isCanary = isCanary
        service.endpoints.put(endpoint)
    }

    private mutating func add(_ http: Listeners.State, _ https: Listeners.State, isOverdue: Bool = false) {
        var status = TaskStatus()
        let states = [Listeners.Port(TaskPort(80), http), Listeners.Port(TaskPort(443), https)]
        status.listeners = Listeners(states, isOverdue: isOverdue)
        add(status)
    }

    private mutating func add(own: [UInt16], awaiting: [UInt16] = [], isCanary: Bool = false) {
        var status = TaskStatus()
        status.ownPorts = OwnPorts(open: own.map { TaskPort($0) }, awaited: awaiting.map { TaskPort($0) })
        add(status, isCanary: isCanary)
    }

    private var index: ServiceNetworkIndex {
        let networks = ["net", "ingress"].map { Network(id: $0, spec: NetworkSpec(name: $0, ingress: $0 == "ingress")) }
        var index = ServiceNetworkIndex()
        index.update(
            to: .init(surroundings: NetworkSurroundings(nodeID: "own", networks: networks), services: [service]))
        return index
    }

    private var balanced: VirtualService? { index.virtualServices["net"]?[id: "web"] }
    private var virtual: [UInt32]? { balanced?.backends.map(\.value) }
    private var published: [[UInt32]] { index.publishedPorts.map { $0.backends.map(\.value) } }

    @Test mutating func `a task that does not listen gets traffic only while no other task does`() {
        add(.closed, .closed)
        add(.loopback, .closed, isOverdue: true)
        #expect(virtual == [1, 2] && published == [[1, 2], [1, 2]])
        add(.open, .closed)
        add(.open, .closed, isOverdue: true)
        #expect(virtual == [3, 4] && published == [[3, 4], [3, 4]])
    }

    @Test mutating func `a task that has settled on one port keeps that port's traffic`() {
        add(.open, .open)
        add(.open, .closed, isOverdue: true)
        add(.open, .closed)
        #expect(virtual == [1, 2] && published == [[1, 2], [1]])
    }

    @Test mutating func `without published ports, the other tasks tell what to wait for`() {
        add(own: [])
        add(own: [])
        #expect(virtual == [1, 2] && index.commonPorts(of: "web") == [])
        service.endpoints = []
        add(own: [80, 2888, 9000])
        add(own: [80, 9000])
        add(own: [9000], awaiting: [80, 9000])
        add(own: [], awaiting: [80, 9000])
        add(TaskStatus())
        #expect(virtual == [1, 2, 5] && index.commonPorts(of: "web") == [TaskPort(80), TaskPort(9000)])
    }

    @Test(arguments: [true, false])
    mutating func `a canary waits for its ports, and never takes the stable tasks' share`(isCanaryFirst: Bool) {
        service.canaryShare = Share(hundredths: 500)
        add(own: isCanaryFirst ? [] : [80])
        add(own: isCanaryFirst ? [80] : [], isCanary: true)
        #expect(virtual == [1] && balanced?.policy.canary?.backends.map(\.value) == (isCanaryFirst ? [2] : []))
    }

    @Test mutating func `a round-robin name marks the tasks that wait, and keeps their records`() {
        service.isRoundRobin = true
        add(own: [80])
        add(own: [])
        let record: ServiceRecord? = index.records["net"]?[id: "web"]
        #expect(record?.waiting == [IPv4Address(2)] && record?.endpoints.count == 2)
    }
}
