import SwarmCore
package import SwarmModel

/// Why a prepared task must not be told to start: it would be a second server for a database on shared storage.
///
/// Each node guards the storage that only it has.
package struct DatabaseWait {
    package enum Cause {
        /// The other task has been told to start, or its slot is between two tasks.
        case held(DatabaseUse.Conflict, by: SwarmTask)
        /// A database may be in its storage, and its node has yet to report what it finds there.
        case unprepared
    }

    package let cause: Cause

    /// Nil if the task may start.
    package init?(of task: SwarmTask, in store: ObjectStore) {
        guard !store.databases.isEmpty, task.mayKeepFiles, !task.isStandby,
            !store.mutations.contains(.allowsSecondWriter)
        else { return nil }
        let own: DatabaseUse = store.databases[task.id] ?? DatabaseUse(task)
        let places: [DatabasePlace] = own.places.filter { $0.reach != .ownNode }
        func holds(_ other: SwarmTask) -> Bool { Self.holdsFiles(other, against: task, in: store) }
        let isPrepared: Bool = task.status.state >= .ready || task.status.mounts != nil
        let isContested: Bool = places.contains { place in
            store.databases.tasks(overlapping: place, local: false).contains { store.tasks[$0].map(holds) == true }
        }
        guard isContested else { return nil }
        guard isPrepared else {
            cause = .unprepared
            return
        }
        for other in store.databaseTasks(overlapping: places, withLocal: false) where holds(other) {
            let conflict: DatabaseUse.Conflict? = store.databases[other.id].flatMap { theirs in
                own.conflict(with: theirs, acrossNodes: true) { store.hasServer(at: $0, besides: task.serviceID) }
            }
            guard let conflict else { continue }
            cause = .held(conflict, by: other)
            return
        }
        return nil
    }

    /// What follows "waits for", unless the task only has to be prepared. It names no task of another stack.
    package func text(for task: SwarmTask) -> String? {
        guard case .held(let conflict, let other) = cause else { return nil }
        let isSameStack: Bool = other.serviceLabels?[StackLabel.namespace] == task.serviceLabels?[StackLabel.namespace]
        return conflict.wait(for: isSameStack ? "task \(other.displayName)" : "a task of another stack")
    }

    /// Whether the wait ends only if the user stops the other server.
    package func needsUser(for task: SwarmTask) -> Bool {
        guard case .held(_, let other) = cause else { return false }
        return other.desiredState <= .running && !other.hasSlot(of: task)
    }

    private static func holdsFiles(_ other: SwarmTask, against task: SwarmTask, in store: ObjectStore) -> Bool {
        guard other.id != task.id, store.nodes[other.nodeID ?? ""]?.cannotStop(other) != true else { return false }
        guard other.desiredState == .ready || other.status.state.isTerminal else {
            // Their node has made the other one wait, maybe for this one's slot, and lets only one of them start.
            return !(other.status.awaitsStorage && other.nodeID == task.nodeID)
        }
        // A slot has its files between two tasks too, unless its next one finds no node.
        guard !other.hasSlot(of: task), !isSuccessor(task), !task.isSingleWriter else { return false }
        return other.status.state.isTerminal
            || isSuccessor(other) && (other.status.state >= .assigned || other.status.err == nil)
    }

    private static func isSuccessor(_ task: SwarmTask) -> Bool { task.startAfter != nil || task.replacement != nil }
}
