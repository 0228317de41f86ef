import SwarmCore
import SwarmNode
import Testing

@Suite struct LifecycleMachineTests {
    private var machine = LifecycleMachine()
    private var generator = SeededGenerator(seed: 1)

    /// Runs a command to its end, and returns its steps and the message of its failure.
    @discardableResult
    private mutating func run(
        _ command: LifecycleMachine.Command, failing: [LifecycleMachine.Step] = []
    ) throws -> (steps: [LifecycleMachine.Step], failure: String?) {
        var (effect, steps) = (try machine.begin(command), [LifecycleMachine.Step]())
        while case .perform(let step) = effect {
            steps.append(step)
            let error = failing.contains(step) ? SwarmError(.internal, "\(step)") : nil
            effect = machine.finishStep(error, at: .zero, using: &generator)
        }
        guard case .finish(let error) = effect else { return (steps, nil) }
        return (steps, error?.message)
    }

    private mutating func refusal(_ command: LifecycleMachine.Command) -> String? {
        do { _ = try machine.begin(command) } catch { return error.message }
        return nil
    }

    @Test mutating func `a failed init is undone, but a join that times out continues`() throws {
        #expect(try run(.initialize, failing: [.bootstrap]).steps == [.prepare, .open, .bootstrap, .close, .erase])
        #expect(machine.state == .inactive)
        #expect(try run(.join, failing: [.awaitAdmission]).failure == "awaitAdmission")
        #expect(machine.state == .active)
        #expect(refusal(.initialize) == SwarmText.alreadyMember)
    }

    @Test mutating func `a locked node accepts only its key or a forced leave`() throws {
        #expect(try run(.resume(isLocked: true)).steps == [])
        #expect(refusal(.join) == SwarmText.locked)
        #expect(refusal(.leave(force: false)) == SwarmText.lockedLeave)
        try run(.unlock, failing: [.open])
        #expect(machine.state == .locked)
        #expect(try run(.leave(force: true)).steps == [.removeTasks, .close, .erase])
        #expect(refusal(.unlock) == SwarmText.notMember)
    }

    @Test mutating func `a failed force-new-cluster reports its own error, and retries the old session`() throws {
        try run(.initialize)
        #expect(try run(.forceNewCluster, failing: [.open, .reopen]).failure == "open")
        #expect(refusal(.initialize) == SwarmText.interrupted)
        #expect(!machine.isRestartDue(at: .zero) && machine.isRestartDue(at: .zero + .seconds(2)))
        try run(.restart)
        #expect(machine.state == .active)
    }

    @Test mutating func `one command runs at a time`() throws {
        _ = try machine.begin(.join)
        #expect(refusal(.initialize) == SwarmText.changing)
    }
}
