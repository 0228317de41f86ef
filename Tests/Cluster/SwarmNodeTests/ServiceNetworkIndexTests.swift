import Dispatching
import Execution
import LoadBalancer
import NameService
import Overlay
import Ports
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// Drives an agent with random changes. What it asks for must always equal a computation from scratch.
@Suite struct ServiceNetworkIndexTests {
    private static let now = Timestamp(nanoseconds: 1_800_000_000_000_000_000)
    private var agent = AgentMachine(
        facts: AgentFacts(hostname: "n0", namespaceDirectory: "/run/netns", dataPathAddress: IPv4Address(1)), seed: 1)
    private var generator = SeededGenerator(seed: 5)
    private var assignment = Assignment(nodeID: "n0")
    private var networking = DesiredNetworking()
    private var names = NameSpaceView()
    private let networks: [Network] = (0..<3).map { number in
        var network = Network(id: "net\(number)", spec: NetworkSpec(name: "net\(number)", ingress: number == 0))
        network.subnet = IPv4Subnet("10.0.\(number).0/24")
        (network.gateway, network.vni) = (IPv4Address("10.0.\(number).1"), UInt32(4097 + number))
        return network
    }

    private mutating func pick(_ count: Int) -> Int { Int.random(in: 0..<count, using: &generator) }

    private static func address(_ host: Int, on network: Network) -> IPv4Address {
        network.subnet?.network.advanced(by: host) ?? IPv4Address(0)
    }

    /// Sends the event, and completes all work that the agent asks for.
    private mutating func send(_ event: AgentEvent) {
        var events = [event]
        while !events.isEmpty {
            for effect in agent.receive(events.removeFirst(), at: Self.now) {
                switch effect {
                case .applyNetworking(let networking, let names, let version):
                    (self.networking, self.names) = (networking, names)
                    events.append(.networkApplied(version: version, failures: [:], ports: [:]))
                case .ensureImage(let task, _, _): events.append(.task(task, .imageReady))
                case .createContainer(let task, _): events.append(.task(task, .created))
                case .startContainer(let task, _): events.append(.task(task, .started(pid: 1)))
                default: break
                }
            }
        }
    }

    /// Addresses come from a small range, so that two services often claim the same one.
    private mutating func randomService(_ number: Int) -> ServiceEndpoints {
        var service = ServiceEndpoints(id: "s\(number)", name: "s\(number)", isRoundRobin: pick(4) == 0)
        let joined = networks.filter { _ in pick(3) > 0 }
        service.networks = joined.filter { $0.spec.ingress != true }.map(\.id)
        for network in joined { service.virtualIPs[network.id] = Self.address(200 + number, on: network) }
        if pick(2) == 0 { service.ports = [PortConfig(targetPort: 80, publishedPort: UInt32(8000 + number))] }
        if pick(3) == 0 { service.canaryShare = Share(hundredths: 2500) }
        if pick(3) == 0 { service.optionLabels = ["com.swarmd.lb.policy": "prefer-local"] }
        service.stack = [nil, "aa", "zz"][pick(3)]
        for index in 0..<pick(4) {
            let (host, node) = (10 + pick(12), pick(5))
            let isExternal = node == 4
            var endpoint = TaskEndpoint(
                taskID: "s\(number)-\(index)", nodeID: isExternal ? "" : "n\(node)", taskName: "s\(number).\(index)",
                containerID: "", hostname: "", addresses: [:], isServing: pick(3) > 0,
                nodeAddress: isExternal ? nil : IPv4Address(UInt32(100 + node)))
            for network in joined { endpoint.addresses[network.id] = Self.address(host, on: network) }
            var status = TaskStatus()
            status.ownPorts = [nil, OwnPorts(), OwnPorts(open: [TaskPort(80)])][pick(3)]
            endpoint.listening = TaskListening(of: SwarmTask(id: endpoint.id), with: status)
            if pick(12) == 0 { endpoint.isDualStack = true }
            if isExternal { service.optionLabels = ["com.swarmd.ready.tcp": "80"] }
            service.endpoints.put(endpoint)
        }
        return service
    }

    private mutating func localTask(_ number: Int) -> SwarmTask {
        var task = SwarmTask(id: "t\(1000 + number)")
        (task.serviceID, task.nodeID, task.slot) = ("s\(pick(6))", "n0", number)
        (task.desiredState, task.status.state) = (.running, .assigned)
        task.spec.containerSpec = ContainerSpec(image: "busybox")
        let address = IPv4Subnet(Self.address(30 + number % 150, on: networks[1]), prefixLength: 24)
        task.networksAttachments = [NetworkAttachment(network: AttachedNetwork(id: "net1"), addresses: [address])]
        return task
    }

    /// Changes one endpoint, or lists a task of this node, and leaves the rest of its service as it is.
    private mutating func changeEndpoint(of id: ObjectID) {
        guard var service = assignment.services[id: id] else { return }
        let local = assignment.tasks.filter { $0.serviceID == id }.map { TaskEndpoint($0, containerID: "", node: "n0") }
        guard var endpoint = (local + service.endpoints).randomElement(using: &generator) else { return }
        (endpoint.isServing, endpoint.isCanary, endpoint.isQuarantined) = (pick(2) == 0, pick(3) == 0, pick(6) == 0)
        service.endpoints[id: endpoint.id] = pick(5) == 0 ? nil : endpoint
        assignment.services.put(service)
    }

    private mutating func randomEvent(_ round: Int) -> AgentEvent {
        switch pick(16) {
        case 0: return .unreachable(Set((1...3).filter { _ in pick(3) == 0 }.map { "n\($0)" }))
        case 1: return .peers(["n\(1 + pick(3))": IPv4Address(UInt32(2 + pick(3)))])
        case 2, 3: return .externalReadiness(endpoint: "s\(pick(6))-\(pick(3))", isReady: pick(4) > 0)
        case 4: assignment.services.remove(id: "s\(pick(6))")
        case 5: assignment.networks = Array(networks.prefix(2 + pick(2)))
        case 6: assignment.tasks.append(localTask(round))
        case 7: if !assignment.tasks.isEmpty { assignment.tasks[pick(assignment.tasks.count)].desiredState = .shutdown }
        case 8..<12: changeEndpoint(of: "s\(pick(6))")
        default: assignment.services.put(randomService(pick(6)))
        }
        return .assigned(assignment)
    }

    @Test mutating func `the incremental result equals the full one after every event`() {
        assignment.networks = networks
        send(.found([]))
        send(.assigned(assignment))
        var (sawLocalBackend, sawLostTask) = (false, false)
        for round in 0..<500 {
            send(randomEvent(round))
            var fresh = ServiceNetworkIndex()
            fresh.update(to: agent.serviceIndexInput)
            #expect(networking == agent.desiredNetworking(fresh))
            #expect(names == agent.nameSpaceView(fresh))
            for task in assignment.tasks {
                guard let scope = agent.containerID(ofTask: task.id).flatMap({ names.scopes[$0] }) else { continue }
                #expect(scope.stack == assignment.services[id: task.serviceID ?? ""]?.stack)
            }
            let backends = networking.networks["net1"]?.services.flatMap(\.backends) ?? []
            sawLocalBackend = sawLocalBackend || backends.contains { $0 >= Self.address(30, on: networks[1]) }
            sawLostTask = sawLostTask || networking.networks["net1"]?.lost.isEmpty == false
        }
        #expect(sawLocalBackend && sawLostTask)
    }
}
