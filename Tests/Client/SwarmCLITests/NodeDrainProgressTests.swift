import SwarmCLI
import SwarmCore
import SwarmModel
import Testing

@Suite struct NodeDrainProgressTests {
    private var progress = NodeDrainProgress()
    private var node = Node(id: "n1")

    private func task(_ id: String, slot: Int? = 1, _ state: TaskState, desired: TaskState) -> SwarmTask {
        SwarmTask(id: id, serviceID: "web", slot: slot, status: TaskStatus(state: state), desiredState: desired)
    }

    @Test mutating func `the wait ends when the old task has stopped and its replacement runs`() {
        let (stopping, stopped) = (task("a", .running, desired: .shutdown), task("a", .shutdown, desired: .shutdown))
        var pending = task("b", .pending, desired: .running)
        pending.status.err = "no suitable node"
        let before = progress.remaining(of: [stopping], on: node)
        let after = progress.remaining(of: [stopped], on: node)
        let missing = progress.missingReplacements(of: "web", among: [stopped, pending])
        #expect(before == [stopping] && after.isEmpty)
        #expect(missing.map { NodeDrainProgress.describe($0, service: "web") } == ["web.1: pending (no suitable node)"])
        _ = progress.missingReplacements(of: "web", among: [stopped, task("b", .running, desired: .running)])
        #expect(progress.serviceIDs.isEmpty)
    }

    @Test mutating func `global tasks, removed slots and the tasks of a node that is down are not waited for`() {
        node.status.state = "down"
        let tasks = [task("a", .running, desired: .remove), task("g", slot: nil, .running, desired: .shutdown)]
        let remaining = progress.remaining(of: tasks, on: node)
        let missing = progress.missingReplacements(of: "web", among: tasks)
        #expect(remaining.isEmpty && missing.isEmpty)
    }
}
