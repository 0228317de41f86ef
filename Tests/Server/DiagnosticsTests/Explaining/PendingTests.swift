import Reports
import Scheduling
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import Diagnostics

struct PendingTests {
    @Test func `each node shows every filter that it fails, with what is asked and what is free`() throws {
        var swarm = TestSwarm(nodes: 3) { number, node in
            if number != 3 { node.spec.labels["disk"] = number == 1 ? "ssd" : "hdd" }
        }
        swarm.create("db") {
            $0.reserve(cpus: 1, gibibytes: 5)
            $0.constrain("node.hostname==node1")
        }
        try swarm.changeNode("id-node3") { $0.spec.availability = "pause" }
        swarm.create {
            $0.reserve(cpus: 2, gibibytes: 4)
            $0.constrain("node.labels.disk==ssd")
        }
        let finding = try swarm.finding("no-suitable-node")
        #expect(try swarm.explain().status == .problem)
        #expect(finding.message == "task web.1 is pending: no node passes every filter")
        let expected = [
            "node2: needs node.labels.disk==ssd, node.labels.disk is \"hdd\"",
            "node1: needs 4GiB of memory, 3GiB of 8GiB is free",
            "node3: availability is pause; needs node.labels.disk==ssd, node.labels.disk is not set",
        ]
        #expect(finding.nodeGroups.flatMap(\.failures) == expected)
        let cpu = try #require(finding.nodeGroups[1].nodes[0].checks.first { $0.filter == "cpu" })
        #expect(cpu.isPassed && cpu.asked == 2_000_000_000 && cpu.free == 3_000_000_000)
        #expect(finding.remedies.count == 2 && finding.remedies[1].contains("--label-add disk=ssd NODE"))
        #expect(try swarm.finding("no-suitable-node", of: "web.1") == finding)
    }

    @Test func `500 nodes are grouped by reason, the emptiest first, and all are listed on request`() throws {
        var swarm = TestSwarm(nodes: 500) { number, node in
            if number > 490 { node.status.state = "down" }
            if number == 77 { node.description.resources.memoryBytes = 9 << 30 }
        }
        swarm.create(replicas: 20) { $0.reserve(gibibytes: 10) }
        let finding = try swarm.finding("no-suitable-node")
        #expect(finding.message.hasPrefix("20 tasks (web.1, web.2, web.3, ...) are pending"))
        #expect(finding.nodeGroups.map(\.title) == ["not enough memory", "not available; not enough memory"])
        #expect(finding.nodeGroups.map(\.count) == [490, 10])
        #expect(finding.nodeGroups[0].nodes.map(\.name) == ["node77", "node1", "node2", "node3", "node4"])
        #expect(finding.taskCount == 20 && finding.tasks.count == 5)
        let all = try swarm.explain(listsAll: true).finding("no-suitable-node")
        #expect(all.nodeGroups.map(\.nodes.count) == [490, 10] && all.tasks.count == 20)
    }

    @Test func `ports, replica limits, drivers, platforms and generic resources are explained`() throws {
        var swarm = TestSwarm(nodes: 1) { _, node in
            node.description.resources.genericResources = [.init(discrete: .init(kind: "gpu", value: 3))]
        }
        swarm.create(replicas: 2) { spec in
            spec.publishOnHost(8080)
            spec.taskTemplate.placement?.maxReplicas = 1
            let gpus = Resources(genericResources: [.init(discrete: .init(kind: "gpu", value: 2))])
            spec.taskTemplate.resources = ResourceRequirements(reservations: gpus)
        }
        swarm.create("store") { spec in
            let options = VolumeOptions(driverConfig: Driver(name: "ceph"))
            spec.taskTemplate.containerSpec?.mounts = [Mount(type: "volume", target: "/d", volumeOptions: options)]
            spec.taskTemplate.placement?.platforms = [Platform(architecture: "aarch64", os: "linux")]
        }
        let web =
            "node1: needs 2 gpu, 1 of 3 is free; task web.1 publishes port 8080/tcp; "
            + "has 1 task of the service, the limit is 1"
        #expect(try swarm.finding("no-suitable-node").nodeGroups[0].failures == [web])
        let store = "node1: volume driver ceph is not installed; needs linux/arm64, the node is linux/amd64"
        #expect(try swarm.finding("no-suitable-node", of: "store").nodeGroups[0].failures == [store])
    }

    /// Fails if the scheduler gets a filter that `Requirement` lacks.
    @Test func `a task is explained as having no node exactly if the scheduler finds none`() throws {
        var (generator, pending) = (SeededGenerator(seed: 7), 0)
        func draw(_ count: Int) -> Int { Int.random(in: 0..<count, using: &generator) }
        for _ in 0..<40 {
            var swarm = TestSwarm(nodes: 3) { _, node in
                node.spec.labels["zone"] = "z\(draw(2))"
                if draw(5) == 0 { node.spec.availability = "pause" }
            }
            for index in 0..<4 {
                swarm.create("s\(index)", replicas: UInt64(1 + draw(4))) { spec in
                    spec.reserve(cpus: Int64(draw(3)), gibibytes: Int64(draw(4)))
                    if draw(3) == 0 { spec.constrain("node.labels.zone==z\(draw(3))") }
                    if draw(4) == 0 { spec.publishOnHost(80) }
                    if draw(8) == 0 { spec.taskTemplate.logDriver = Driver(name: "other") }
                    spec.taskTemplate.placement?.maxReplicas = UInt64(draw(3))
                }
            }
            for task in swarm.store.tasks.sorted {
                let isPending = task.status.state == .pending
                #expect(try swarm.explain(task.id).reasons.contains("no-suitable-node") == isPending)
                if isPending { pending += 1 }
            }
        }
        #expect(pending > 20)
    }

    @Test func `a task that a new node can take only waits for the scheduler`() throws {
        var swarm = TestSwarm(nodes: 1)
        swarm.create { $0.constrain("node.hostname==node2") }
        swarm.addNode(2)
        #expect(try swarm.explain().reasons == ["awaits-scheduler", "metadata-closed"])
    }

    @Test func `a global service's task is checked against its own node only`() throws {
        var swarm = TestSwarm(nodes: 3) { if $0 == 2 { $1.description.resources.nanoCPUs = 500_000_000 } }
        swarm.create { spec in
            spec.mode = ServiceMode(global: GlobalMode())
            spec.reserve(cpus: 1)
        }
        let finding = try swarm.finding("no-suitable-node")
        #expect(finding.message == "task web.node2 is pending: its node fails a filter")
        #expect(finding.nodeGroups.flatMap(\.failures) == ["node2: needs 1 CPU, 0.5 of 0.5 is free"])
    }

    @Test func `a global service without an eligible node is a problem`() throws {
        var swarm = TestSwarm(nodes: 2)
        swarm.create { spec in
            spec.mode = ServiceMode(global: GlobalMode())
            spec.constrain("node.labels.a==$(id)")
        }
        let finding = try swarm.finding("no-eligible-node")
        #expect(finding.nodeGroups.map(\.count) == [2])
        #expect(finding.remedies[0].contains("--constraint-rm 'node.labels.a==$(id)' web"))
    }

    @Test func `a full network is shown with its size`() throws {
        var swarm = TestSwarm(nodes: 1)
        let spec = NetworkSpec(
            name: "small", driverConfiguration: Driver(name: "overlay"),
            ipamOptions: IPAM(configs: [IPAMConfig(subnet: "10.9.0.0/29")]))
        swarm.apply([.create(.network(Network(id: "net", spec: spec)))])
        swarm.create(replicas: 6) { $0.taskTemplate.networks = [NetworkAttachmentConfig(target: "net")] }
        let finding = try swarm.finding("no-address")
        #expect(finding.taskCount == 2 && finding.remedies.count == 1)
        #expect(finding.details == ["Network small (10.9.0.0/29) has 0 of 5 addresses free."])
    }

    @Test func `a published port without a number is a problem`() throws {
        var swarm = TestSwarm(nodes: 1)
        let endpoint = Endpoint(ports: [PortConfig(targetPort: 80)])
        swarm.apply([.create(.service(Service(id: "id", spec: ServiceSpec(name: "web"), endpoint: endpoint)))])
        #expect(try swarm.finding("no-port").message == "no number is free in 30000-32767 for 1 published port")
    }

    @Test func `a slow preparation names the image and the plugin's volumes`() throws {
        var swarm = TestSwarm(nodes: 1) { $1.description.engine.plugins = [EnginePlugin(type: "Volume", name: "ceph")] }
        swarm.create { spec in
            let options = VolumeOptions(driverConfig: Driver(name: "ceph"))
            spec.taskTemplate.containerSpec?.mounts = [Mount(type: "volume", source: "data", volumeOptions: options)]
        }
        swarm.report(try swarm.task(), .preparing)
        #expect(try swarm.finding("preparing").remedies.isEmpty)
        swarm.advance(90)
        let finding = try swarm.finding("preparing")
        let steps = "pulling image app:1, mounting volume data (driver ceph) or setting up its networks"
        #expect(finding.details == ["web.1 on node1: \(steps), for 1m30s"] && finding.remedies.count == 1)
    }
}
