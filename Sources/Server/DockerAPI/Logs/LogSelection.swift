package import LogGathering
package import Ports
package import Store
package import SwarmCore
package import SwarmModel

/// Decides which logs a name stands for, and which of them the caller may read.
package struct LogSelection: Sendable {
    package enum Kind: Sendable { case service, task, stack }

    /// `tail` counts for each task, so on its own it reads only this many removed tasks of each service.
    private static let tailedTasksMax = 5

    /// The tasks to take from the store. Nil if it has nothing of that name for the caller.
    package private(set) var scope: LogScope?
    /// What to look for on the nodes.
    package private(set) var filter = StoredLogFilter()
    private let visible: Visibility

    /// Removed services count if `includesRemoved` is set, or if no present one has the name.
    package init(_ kind: Kind, _ name: String, includesRemoved: Bool, _ visible: Visibility) throws(SwarmError) {
        self.visible = visible
        do throws(SwarmError) {
            switch kind {
            case .task: scope = .task(try visible.task(name).id)
            case .service:
                let service = try visible.service(name)
                (scope, filter.services) = (.service(service.id), [service.id])
                if includesRemoved { filter.serviceName = service.spec.name }
            case .stack:
                guard visible.principal.covers(stack: name) else { return }
                filter.services = Set(visible.store.serviceIDs(inStack: name))
                if !filter.services.isEmpty { scope = .stack(name) }
                if includesRemoved || scope == nil { filter.stack = name }
            }
        } catch {
            guard error.code == .notFound else { throw error }
            if kind == .task { filter.task = name } else { (filter.services, filter.serviceName) = ([name], name) }
        }
    }

    /// The service decides a log's stack. After the service's removal, the stack that was stored with the log does.
    package func includes(_ log: StoredLog) -> Bool {
        var log = log
        visible.store.services.visit(log.service) { log.stack = $0.spec.labels?[StackLabel.namespace] }
        return filter.includes(log) && visible.principal.covers(stack: log.stack)
    }

    /// Those of `logs` that the scope lacks and that can have wanted lines, newest first.
    package func removed(among logs: [StoredLog], _ options: LogOptions) -> [StoredLog] {
        let isOnlyTail = options.tail != nil && options.search == nil && options.since == nil && options.until == nil
        var counts: [String: Int] = [:]
        return logs.sorted { $0.createdAt > $1.createdAt }.filter { log in
            let container = visible.store.tasks[log.task]?.status.containerStatus?.containerID
            if container != nil, scope != nil, filter.services.contains(log.service) { return false }
            if let since = options.since, let end = log.removedAt, end < since { return false }
            if let until = options.until, log.createdAt > until { return false }
            counts[log.serviceName, default: 0] += 1
            return !isOnlyTail || counts[log.serviceName, default: 0] <= Self.tailedTasksMax
        }
    }
}

extension ObjectStore {
    package func serviceIDs(inStack stack: String) -> [ObjectID] {
        services.ids.filter { id in
            var isInStack = false
            services.visit(id) { isInStack = $0.spec.labels?[StackLabel.namespace] == stack }
            return isInStack
        }
    }
}
