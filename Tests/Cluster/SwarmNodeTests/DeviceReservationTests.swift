import Store
import SwarmCore
import SwarmModel
import Testing

extension NodeDescription {
    /// Each GPU also has its index as an alias.
    fileprivate mutating func setGPUs(_ names: [String]) {
        (devices, resources.genericResources) = (nil, nil)
        offer(
            names.enumerated().flatMap { index, name in
                [name, "\(index)"].map { OfferedDevice(kind: "example.com/gpu", name: $0, units: [name]) }
            })
    }
}

@Suite struct DeviceReservationTests {
    private var swarm = PlacementSwarm(nodes: 2)

    private mutating func offer(_ names: String..., on node: ObjectID = "n1") throws {
        try swarm.changeNode(node) { $0.description.setGPUs(names) }
    }

    private mutating func create(_ name: String, _ replicas: UInt64, _ claims: String, order: String? = nil) throws {
        try swarm.create(name, replicas, ["container.cdi-devices": claims]) {
            ($0.taskTemplate.resources, $0.updateConfig) = (nil, UpdateConfig(parallelism: 1, order: order))
        }
    }

    private mutating func deploy(_ image: String) throws {
        try swarm.update("web") { $0.taskTemplate.containerSpec?.image = image }
    }

    private func running(_ name: String) -> [SwarmTask] { swarm.wanted(name).filter { $0.status.state == .running } }

    private func held(_ name: String) -> [String] {
        running(name).flatMap { $0.genericResources ?? [] }.compactMap(\.named?.value).sorted()
    }

    @Test mutating func `a device has one task, however it is asked for`() throws {
        try offer("A", "B", "C")
        try create("named", 2, "example.com/gpu=0")
        try swarm.create("generic", 1) {
            $0.taskTemplate.resources?.reservations?.genericResources = [
                GenericResource(discrete: DiscreteGenericResource(kind: "example.com/gpu", value: 1))
            ]
        }
        try create("counted", 2, "gpu:1")
        try create("every", 1, "gpu=all")
        #expect(["named", "generic", "counted", "every"].map(held) == [["A"], ["B"], ["C"], []])
        #expect(running("generic").first?.devices == ["example.com/gpu=B"])
        #expect(swarm.wanted("every").first?.status.err == "no suitable node (devices missing or reserved on 2 nodes)")
    }

    @Test mutating func `a task that is stopping keeps its device`() throws {
        try offer("A")
        try create("web", 1, "gpu:1")
        try create("next", 1, "gpu:1")
        swarm.ignoresStops = true
        try swarm.update("web") { $0.scale(to: 0) }
        swarm.advance(120)
        #expect(held("next") == [])
        swarm.ignoresStops = false
        swarm.settle()
        #expect(held("next") == ["A"])
    }

    @Test(arguments: ["stop-first", "start-first"], [false, true])
    mutating func `an update hands over the only device, unless its task is bad`(order: String, isGlobal: Bool) throws {
        try offer("A")
        try swarm.create("web", 1, ["container.cdi-devices": "gpu:1"]) {
            if isGlobal { $0.mode = ServiceMode(global: .init()) }
            $0.taskTemplate.placement = Placement(constraints: ["node.id==n1"])
            $0.updateConfig = UpdateConfig(parallelism: 1, order: order)
        }
        try create("next", 1, "gpu:1")
        let before = running("web").map(\.id)
        swarm.images["typo"] = .rejected
        try deploy("typo")
        swarm.advance(60)
        #expect(before.count == 1 && running("web").map(\.id) == before)
        try deploy("v2")
        swarm.advance(60)
        #expect(running("web").map(\.image) == ["v2"] && held("web") == ["A"] && held("next") == [])
        #expect(try swarm.service("web").updateStatus?.state == "completed")
    }

    @Test mutating func `with a spare device, start-first stays start-first`() throws {
        try offer("A", "B")
        try offer("C", on: "n2")
        try create("web", 2, "gpu:1", order: "start-first")
        try deploy("v2")
        swarm.advance(60)
        #expect(running("web").map(\.image) == ["v2", "v2"])
        #expect(running("web").map(\.replacement?.order) == [.startFirst, .startFirst])
    }

    @Test mutating func `only the task of a device that vanishes is replaced`() throws {
        try offer("A", "B")
        try create("web", 2, "gpu:1")
        let kept = running("web").filter { $0.devices == ["example.com/gpu=B"] }.map(\.id)
        try offer("B")
        swarm.advance(30)
        #expect(kept.count == 1 && running("web").map(\.id) == kept)
        try offer("C", on: "n2")
        swarm.advance(30)
        #expect(held("web") == ["B", "C"])
    }
}
