import SwarmCore
package import SwarmModel

/// Which phases of operations a node works on, and the results that a manager has yet to record.
///
/// It is not stored. After a restart the orders name the present phase again, and its work is repeated.
package struct VolumeJobTable: Sendable {
    package enum Effect: Sendable, Equatable {
        /// Answered by ``finish(_:_:)``, also after a cancellation.
        case start(VolumeJob)
        case cancel(ObjectID)
    }

    private var running: [ObjectID: (phase: VolumeOperation.Phase, isCancelled: Bool)] = [:]
    private var results: [ObjectID: VolumeReport.Step] = [:]

    package init() {}

    package var steps: [VolumeReport.Step] { results.values.sorted { $0.operation < $1.operation } }
    /// The operations whose staging directories are being written.
    package var busy: Set<ObjectID> { Set(running.keys) }

    package mutating func follow(_ jobs: [VolumeJob]) -> [Effect] {
        let due: [VolumeJob] = jobs.filter { $0.operation.result == nil && $0.operation.phase != .stopping }
        func isDue(_ id: ObjectID, _ phase: VolumeOperation.Phase) -> Bool {
            due.contains { $0.operation.id == id && $0.operation.phase == phase }
        }
        results = results.filter { isDue($0.key, $0.value.phase) }
        var effects: [Effect] = []
        for (id, work) in running.sorted(by: { $0.key < $1.key }) where !work.isCancelled && !isDue(id, work.phase) {
            running[id]?.isCancelled = true
            effects.append(.cancel(id))
        }
        for job in due where running[job.operation.id] == nil && results[job.operation.id] == nil {
            running[job.operation.id] = (job.operation.phase, false)
            effects.append(.start(job))
        }
        return effects
    }

    package mutating func finish(_ id: ObjectID, _ result: VolumeStepResult) {
        guard let work = running.removeValue(forKey: id), !work.isCancelled else { return }
        results[id] = VolumeReport.Step(operation: id, phase: work.phase, result: result)
    }
}
