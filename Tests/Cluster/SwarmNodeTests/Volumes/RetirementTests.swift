import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@Suite struct RetirementTests {
    @Test(arguments: [VolumeLossPolicy.wait, .startEmpty])
    func `only force removes a node with data that tasks wait for`(policy: VolumeLossPolicy) throws {
        var swarm = PlacementSwarm(nodes: 3, onLoss: policy)
        try swarm.create("db", 1) { spec in
            spec.mount("data")
            spec.require("node.hostname==n3")
        }
        try swarm.lose("n3")
        let refusal: String = swarm.refusal { try $0.submit(.removeNode(id: "n3", force: false)) }
        #expect(refusal.contains("volume data") == (policy == .wait))
        if policy == .wait { try swarm.submit(.removeNode(id: "n3", force: true)) }
        #expect(swarm.store.nodes["n3"] == nil)
    }

    @Test func `without a manager a node goes by the copies that it has`() throws {
        var volume = VolumeInventory.Volume(name: "data", copy: VolumeCopy(id: "c"), stack: nil, isEmpty: true)
        try Retirement.checkLeaving(holding: [volume])
        volume.isEmpty = false
        #expect(throws: SwarmError.self) { try Retirement.checkLeaving(holding: [volume]) }
    }
}
