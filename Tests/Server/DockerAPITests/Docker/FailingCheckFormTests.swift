import SwarmModel
import Testing

@testable import DockerAPI

struct FailingCheckFormTests {
    private func shown(_ state: TaskState, desired: TaskState = .running) -> TaskStatus {
        var task = SwarmTask(id: "t", status: TaskStatus(state: state, message: "started"), desiredState: desired)
        task.status.failedChecks = FailedChecks(count: 1, limit: 3)
        return DockerForm.status(of: task)
    }

    @Test func `a failing check is the error of a starting task, and only the message of a running one`() {
        let text: String = "health check failed (1 of 3)"
        #expect(shown(.starting).err == text && shown(.starting).reason == .failingHealthCheck)
        #expect(shown(.running).err == nil && shown(.running).message == text)
        #expect(shown(.running).reason == .failingHealthCheck)
        #expect(shown(.complete).reason == nil && shown(.running, desired: .shutdown).reason == nil)
    }
}
