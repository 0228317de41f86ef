import SwarmCore
import SwarmModel
import Testing

@testable import Execution

/// A created container has a shim and a waiting process, which must not outlive its task.
struct UnstartedContainerTests {
    private let time = Timestamp(nanoseconds: 1)

    private func created(desired: TaskState) -> TaskMachine {
        var machine = TaskMachineTests.machine(desired: desired)
        for event in [TaskEvent.begin, .imageReady, .networkAttached, .created] { _ = machine.receive(event, at: time) }
        return machine
    }

    @Test(arguments: [
        (TaskState.ready, TaskEvent.desired(.shutdown)), (.ready, .leaseFailed("no witness")),
        (.running, .failed(.startContainer, "no client attached")),
    ])
    func `a task that ends before its command runs loses its container at once`(desired: TaskState, end: TaskEvent) {
        var machine = created(desired: desired)
        #expect(machine.receive(end, at: time) == [.detachNetwork, .removeContainer])
        #expect(machine.receive(.removed, at: time) == [])
        #expect(machine.status.state.isTerminal && !machine.isGone)
        #expect(machine.remove(at: time) == [] && machine.isGone)
    }

    @Test func `a task that is no longer listed has its container removed once`() {
        var machine = created(desired: .ready)
        #expect(machine.remove(at: time) == [.detachNetwork, .removeContainer])
    }

    @Test func `a command that exits before its start is answered keeps its log`() {
        var machine = created(desired: .running)
        #expect(machine.receive(.exited(code: 1, oomKilled: false), at: time) == [.detachNetwork])
    }

    @Test(arguments: [TaskState.shutdown, .failed])
    func `an ended task's container that an earlier daemon left is removed`(state: TaskState) {
        var task = SwarmTask(id: "task")
        (task.status.state, task.desiredState) = (state, .running)
        var machine = TaskMachine(task: task, containerID: "container", hasHealthCheck: false)
        #expect(machine.receive(.adopted(.created), at: time) == [.removeContainer])
        #expect(machine.status.state == state)
    }
}
