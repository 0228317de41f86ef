import Execution
import SwarmCore
import SwarmModel
import Testing

@Suite struct LocalCopyTests {
    private let first = VolumeCopy(id: "first")
    private var second: VolumeCopy { first.successor(id: "second") }

    /// The steps for a claim of the second copy: confirmed, existing, failover, empty and staged. Nil is a refusal.
    private func steps(having copy: VolumeCopy?, _ change: (inout LocalCopy) -> Void = { _ in }) -> [LocalCopy.Step?] {
        var local = LocalCopy()
        (local.marker, local.exists) = (copy.map { VolumeMarker(copy: $0, hasStarted: true) }, copy != nil)
        change(&local)
        return ([nil, .existing, .failover, .empty, .staged] as [VolumeOrigin?]).map { origin in
            let step: LocalCopy.Step = local.step(for: VolumeClaim(name: "data", copy: second, origin: origin))
            if case .refuse = step { return nil }
            return step
        }
    }

    @Test func `a missing or older copy is never used for one that has data`() {
        #expect(steps(having: nil) == [nil, .mark, .mark, .replaceWithNew, nil])
        #expect(steps(having: first) == [nil, .mark, .replaceWithNew, .replaceWithNew, nil])
        #expect(Set(steps(having: second) { $0.exists = false }.map { $0 == nil }) == [true])
    }

    @Test func `the claimed copy is used, and a newer one is left alone`() {
        #expect(steps(having: second).allSatisfy { $0 == .use })
        #expect(steps(having: second.successor(id: "third")) { $0.staged = ["second"] }.allSatisfy { $0 == nil })
    }

    @Test func `staged data and a user's removal satisfy any claim of their copy`() {
        #expect(steps(having: first) { $0.staged = ["second"] }.allSatisfy { $0 == .replaceWithStaged })
        #expect(steps(having: nil) { $0.removed = "second" }.allSatisfy { $0 == .mark })
    }
}

@Suite struct VolumeJobTableTests {
    private var table = VolumeJobTable()

    private func job(_ phase: VolumeOperation.Phase) -> VolumeJob {
        var move = VolumeOperation(id: "op", .move, volumes: [], node: "n2", cause: "requested", startedAt: .zero)
        move.phase = phase
        return VolumeJob(move, swarmID: "swarm")
    }

    @Test mutating func `a phase runs once, and its result is reported until the operation goes on`() {
        var effects = table.follow([job(.preparing)]) + table.follow([job(.preparing)])
        table.finish("op", VolumeStepResult())
        effects += table.follow([job(.preparing)])
        #expect(effects == [.start(job(.preparing))] && table.steps.map(\.phase) == [.preparing])
        effects = table.follow([job(.stopping)])
        #expect(effects.isEmpty && table.steps.isEmpty)
    }

    @Test mutating func `cancelled work has no result, and the next phase waits for its end`() {
        _ = table.follow([job(.preparing)])
        var effects = table.follow([job(.finishing)]) + table.follow([job(.finishing)])
        #expect(effects == [.cancel("op")] && table.busy == ["op"])
        table.finish("op", VolumeStepResult())
        effects = table.follow([job(.finishing)])
        #expect(effects == [.start(job(.finishing))] && table.steps.isEmpty)
    }
}
