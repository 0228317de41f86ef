import SwarmCore
import SwarmModel
import Testing

@testable import Execution

/// A container is created while its network is still being set up.
@Suite struct EarlyCreationTests {
    let time = TaskMachineTests.time

    func creating() -> TaskMachine {
        var machine = TaskMachineTests.machine()
        for event in [TaskEvent.begin, .imageReady] { _ = machine.receive(event, at: time) }
        #expect(machine.receive(.namespaceCreated, at: time) == [.createContainer])
        return machine
    }

    @Test func `the task is ready and starts only with its whole network`() {
        var machine = creating()
        #expect(machine.receive(.created, at: time) == [])
        #expect(machine.status.state == .preparing)
        #expect(machine.receive(.networkAttached, at: time) == [.startContainer])
    }

    @Test func `a task with sysctls waits for its interfaces`() {
        var task = SwarmTask(id: "task")
        (task.status.state, task.desiredState) = (.assigned, .running)
        task.spec.containerSpec = ContainerSpec(image: "busybox")
        task.spec.containerSpec?.sysctls = ["net.ipv4.conf.eth0.rp_filter": "1"]
        var machine = TaskMachine(task: task, containerID: "container", hasHealthCheck: false)
        for event in [TaskEvent.begin, .imageReady] { _ = machine.receive(event, at: time) }
        #expect(machine.receive(.namespaceCreated, at: time) == [])
        #expect(machine.receive(.networkAttached, at: time) == [.createContainer])
    }

    @Test(arguments: [false, true])
    func `a network failure rejects the task and removes its container`(isCreatedFirst: Bool) {
        var machine = creating()
        let failure = TaskEvent.failed(.attachNetwork, "port 80 is in use")
        #expect(machine.receive(isCreatedFirst ? .created : failure, at: time) == [])
        #expect(machine.needsNetwork)
        #expect(machine.receive(isCreatedFirst ? failure : .created, at: time) == [.detachNetwork, .removeContainer])
        #expect(machine.receive(.removed, at: time) == [])
        #expect(machine.status.state == .rejected && machine.status.err == "port 80 is in use")
        #expect(!machine.isGone)
        #expect(machine.remove(at: time) == [])
        #expect(machine.isGone)
    }

    @Test func `a failed removal is repeated when the task is removed`() {
        var machine = creating()
        for event in [TaskEvent.created, .failed(.attachNetwork, "no link"), .failed(.removeContainer, "busy")] {
            _ = machine.receive(event, at: time)
        }
        #expect(machine.remove(at: time) == [.removeContainer])
    }

    @Test func `an adopted container whose network fails is rejected`() {
        var machine = TaskMachineTests.machine()
        #expect(machine.receive(.adopted(.created), at: time) == [.attachNetwork])
        #expect(machine.receive(.failed(.attachNetwork, "no link"), at: time) == [.detachNetwork, .removeContainer])
        #expect(machine.status.state == .rejected)
    }
}
