import HashTreeCollections
import SwarmModel

/// Counts how many of a node's tasks need each network, secret and config, so that one task's end reads no other task.
struct TaskDependencies: Sendable {
    private var byTask: TreeDictionary<ObjectID, [AssignmentKey]> = [:]
    private var counts: TreeDictionary<AssignmentKey, Int> = [:]

    init() {}
    init(_ tasks: TaskList) { tasks.visit { replace($0.id, with: $0.dependencies) } }

    func contains(_ key: AssignmentKey) -> Bool { counts[key] != nil }

    /// Returns the keys whose counts may have changed.
    @discardableResult
    mutating func replace(_ task: ObjectID, with keys: [AssignmentKey]) -> [AssignmentKey] {
        let former: [AssignmentKey] = byTask[task] ?? []
        guard former != keys else { return [] }
        byTask[task] = keys.isEmpty ? nil : keys
        for key in keys { counts[key, default: 0] += 1 }
        for key in former { counts[key] = counts[key].flatMap { $0 > 1 ? $0 - 1 : nil } }
        return former + keys
    }
}

extension SwarmTask {
    /// The task as its node gets it. A stop cannot be taken back, so none is sent while the task may still resume.
    var asAssigned: SwarmTask {
        guard isResumable == true, desiredState == .shutdown else { return self }
        var task: SwarmTask = self
        task.desiredState = .running
        task.isAbandoned = nil
        return task
    }

    /// The networks, secrets and configs that a node must hold for the task. One that has ended needs none.
    var dependencies: [AssignmentKey] {
        guard !status.state.isTerminal else { return [] }
        let networks = (networksAttachments ?? []).map { AssignmentKey.network($0.network.id) }
        let secrets = (spec.containerSpec?.secrets ?? []).map { AssignmentKey.secret($0.secretID) }
        return networks + secrets + (spec.containerSpec?.configs ?? []).map { .config($0.configID) }
    }
}
