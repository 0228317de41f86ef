import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

extension ServiceSpec {
    mutating func mount(_ names: String...) {
        taskTemplate.containerSpec?.mounts = names.enumerated().map { Mount(source: $1, target: "/\($0)") }
    }

    mutating func require(_ constraint: String) { taskTemplate.placement = Placement(constraints: [constraint]) }
}

extension PlacementSwarm {
    func volume(_ name: String = "data") throws -> TrackedVolume { try #require(store.volumes[name]) }
    func task(_ service: String) throws -> SwarmTask { try #require(wanted(service).first) }

    mutating func drain(_ node: ObjectID) throws { try changeNode(node) { $0.spec.availability = "drain" } }
    mutating func lose(_ node: ObjectID) throws { try changeNode(node) { $0.status.state = "down" } }
    mutating func revive(_ node: ObjectID) throws { try changeNode(node) { $0.status.state = "ready" } }

    mutating func addTarget(_ name: String = "vault") throws {
        try submit(
            .resource(.create(try CustomResourceSpec(name: name, BackupTarget(address: "/b", password: "secret")))))
    }

    mutating func finishPhase(of operation: VolumeOperation, _ result: VolumeStepResult = VolumeStepResult()) throws {
        var report = VolumeReport()
        for volume in store.volumes.owned(by: operation.node) {
            report.held[volume.name] = .init(volume.copy, stack: nil)
        }
        report.steps = [.init(operation: operation.id, phase: operation.phase, result: result)]
        try submit(.report(node: operation.node, report))
    }

    /// The node reports its copy of `data`, or that it has none.
    mutating func report(_ copy: VolumeCopy?, on node: ObjectID, _ change: (inout VolumeReport) -> Void = { _ in })
        throws
    {
        var report = VolumeReport()
        report.held["data"] = copy.map { VolumeReport.Held($0, stack: nil) }
        change(&report)
        try submit(.report(node: node, report))
    }
}
