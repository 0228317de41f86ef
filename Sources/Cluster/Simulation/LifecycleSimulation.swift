import SwarmCore
import SwarmNode

/// Runs one node's `LifecycleMachine` through random commands, failing steps and crashes, on a model of its disk.
package struct LifecycleSimulation {
    private static let rounds = 400

    private var generator: SeededGenerator
    private var machine = LifecycleMachine()
    private var now = Instant.zero
    /// Swarms are numbered. These are the ones on disk, open, prepared, and closed last.
    private var (stored, open, prepared, closed): (Int?, Int?, Int?, Int?)
    private var swarmCount = 0
    private var hasObjects = false
    /// The swarm that a client was told this node is in. It must last until a client asks to leave.
    private var promised: Int?
    private var running: (command: LifecycleMachine.Command, step: LifecycleMachine.Step)?
    private var hasFaults = true

    private init(seed: UInt64) { generator = SeededGenerator(seed: seed) }

    package static func run(seed: UInt64) throws(Violation) {
        var simulation = LifecycleSimulation(seed: seed)
        for _ in 0..<rounds { try simulation.playRound() }
        simulation.hasFaults = false
        for _ in 0..<60 { try simulation.playRound() }
        try simulation.require(simulation.machine.state != .interrupted, "the node never resumed its swarm")
        try simulation.require(!simulation.machine.isChanging, "a command never ended")
    }

    private mutating func chance(_ percent: Int) -> Bool {
        hasFaults && Int.random(in: 0..<100, using: &generator) < percent
    }

    private mutating func playRound() throws(Violation) {
        now = now + .seconds(1)
        if chance(3) { try restartDaemon() }
        if chance(30) {
            let commands: [LifecycleMachine.Command] = [
                .initialize, .join, .forceNewCluster, .unlock, .restart, .leave(force: false), .leave(force: true),
                .restore,
            ]
            try begin(commands[Int.random(in: commands.indices, using: &generator)])
        }
        if machine.isRestartDue(at: now) { try begin(.restart) }
        if let (command, step) = running {
            let error = try perform(step, of: command)
            try follow(machine.finishStep(error, at: now, using: &generator), of: command)
        }
        if promised != nil { try require(stored == promised, "swarm \(promised ?? 0) was lost") }
        guard !machine.isChanging else { return }
        try require((open != nil) == (machine.state == .active), "the session does not match \(machine.state)")
        try require((stored == nil) == (machine.state == .inactive), "the disk does not match \(machine.state)")
    }

    private mutating func restartDaemon() throws(Violation) {
        (machine, open, prepared, closed, running) = (LifecycleMachine(), nil, nil, nil, nil)
        if stored != nil { try begin(.resume(isLocked: chance(30))) }
    }

    private mutating func begin(_ command: LifecycleMachine.Command) throws(Violation) {
        let (wasChanging, state) = (machine.isChanging, machine.state)
        guard let effect = try? machine.begin(command) else {
            return try require(machine.state == state && machine.isChanging == wasChanging, "a refusal had an effect")
        }
        try require(!wasChanging, "\(command) began while another command ran")
        if case .leave = command { promised = nil }
        try follow(effect, of: command)
    }

    private mutating func follow(_ effect: LifecycleMachine.Effect, of command: LifecycleMachine.Command)
        throws(Violation)
    {
        guard case .finish(let error) = effect else {
            if case .perform(let step) = effect { running = (command, step) }
            return
        }
        running = nil
        switch command {
        // The daemon exits, and is started again.
        case .resume where error != nil: try restartDaemon()
        case .leave where error == nil: try require(stored == nil, "the node left and kept its swarm")
        case .initialize where error != nil: try require(stored == nil, "a failed init left a swarm behind")
        case .initialize, .join, .forceNewCluster, .unlock, .restore: if error == nil { promised = open }
        case .resume, .leave, .restart: break
        }
    }

    /// Returns the step's failure.
    private mutating func perform(
        _ step: LifecycleMachine.Step, of command: LifecycleMachine.Command
    ) throws(Violation) -> SwarmError? {
        let failure = SwarmError(.internal, "\(step) failed")
        let canFail = ![.close, .erase, .depart, .transferLeadership].contains(step)
        // A step may fail before it has had an effect, or after.
        if canFail, chance(8) { return failure }
        switch step {
        case .prepare:
            if stored == nil { (swarmCount, hasObjects) = (swarmCount + 1, command == .join) }
            prepared = stored ?? swarmCount
        case .save:
            try require(stored == nil, "a stored swarm was overwritten")
            try require(hasObjects, "a swarm was saved before it had its first objects")
            stored = prepared
        case .open, .reopen:
            try require(open == nil, "a second session was opened")
            try require(machine.state != .locked || command == .unlock, "a locked swarm was opened without its key")
            open = step == .open ? prepared : closed
            try require(open != nil, "there was no swarm to open")
        case .bootstrap: hasObjects = open != nil
        case .rewriteLog: try require(open == nil, "an open log was rewritten")
        case .installSnapshot:
            try require(stored == nil && open == nil, "a backup replaced a swarm's log")
            hasObjects = true
        case .close: (closed, open) = (open ?? closed, nil)
        case .erase:
            try require(open == nil, "an open session's files were removed")
            stored = nil
        case .awaitAdmission, .awaitLeadership, .transferLeadership, .depart:
            try require(open != nil, "\(step) needs a session")
        case .removeTasks: break
        }
        return canFail && chance(8) ? failure : nil
    }

    private func require(_ condition: Bool, _ text: @autoclosure () -> String) throws(Violation) {
        if !condition { throw Violation(text: "after \((now - .zero).components.seconds) s: \(text())") }
    }
}
