package import SwarmModel

/// The tasks that were created, changed or removed since the dispatcher last looked at the store.
package struct TaskChanges: Sendable {
    private(set) var byNode: [ObjectID: Set<ObjectID>] = [:]
    private(set) var byService: [ObjectID: Set<ObjectID>] = [:]

    package init() {}

    /// Records a task, in its state either before or after the change.
    package mutating func insert(_ task: SwarmTask) {
        if let node = task.nodeID { byNode[node, default: []].insert(task.id) }
        if let service = task.serviceID { byService[service, default: []].insert(task.id) }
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

    /// The networks, secrets and configs that a node must hold to run the task.
    var dependencies: [AssignmentKey] {
        let networks = (networksAttachments ?? []).map { AssignmentKey.network($0.network.id) }
        let secrets = (spec.containerSpec?.secrets ?? []).map { AssignmentKey.secret($0.secretID) }
        return networks + secrets + (spec.containerSpec?.configs ?? []).map { .config($0.configID) }
    }
}
