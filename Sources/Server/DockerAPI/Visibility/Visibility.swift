import Admission
package import EngineHTTP
package import Store
package import SwarmCore
package import SwarmModel

/// The swarm's objects that one caller may see.
///
/// For a caller that is limited to stacks, every other object is absent: it matches no name or ID prefix, and does
/// not make one ambiguous. Such a caller also sees the ingress network and what a policy shares with its stacks.
package struct Visibility: Sendable {
    let principal: Principal
    let store: ObjectStore

    package init(_ principal: Principal, _ store: ObjectStore) { (self.principal, self.store) = (principal, store) }

    package func includes(_ service: Service) -> Bool { principal.owns(service.spec.labels) }

    /// A task follows its service into another stack. After the service's removal, its own copy of the labels counts.
    package func includes(_ task: SwarmTask) -> Bool {
        guard principal.isLimited else { return true }
        return task.serviceID.flatMap(includesService) ?? principal.owns(task.serviceLabels)
    }

    /// Nil if the store has no such service, as on a worker.
    func includesService(_ id: ObjectID) -> Bool? {
        var isIncluded: Bool?
        store.services.visit(id) { isIncluded = includes($0) }
        return isIncluded
    }

    /// Finds a service by ID, name or ID prefix.
    package func service(_ argument: String) throws(SwarmError) -> Service {
        try Lookup.find(argument, "service", in: store.services, where: { includes($0) }, name: { $0.spec.name })
    }

    /// Finds a task by ID, name or ID prefix.
    package func task(_ argument: String) throws(SwarmError) -> SwarmTask {
        try Lookup.find(argument, "task", in: store.tasks, where: { includes($0) }, name: { $0.displayName })
    }

    func secret(_ argument: String) throws(SwarmError) -> Secret {
        try Lookup.find(argument, "secret", in: store.secrets, where: secretFilter, name: { $0.spec.name })
    }

    package func config(_ argument: String) throws(SwarmError) -> Config {
        try Lookup.find(argument, "config", in: store.configs, where: configFilter, name: { $0.spec.name })
    }

    // A filter decodes the policies once, so keep it for a whole list.

    var secretFilter: (Secret) -> Bool {
        let isShared = sharing(.secret)
        return { principal.owns($0.spec.labels) || isShared($0.spec.name) }
    }

    /// A stack's revisions hold its environment, so no pattern in a policy shares them.
    var configFilter: (Config) -> Bool {
        let isShared = sharing(.config)
        return { principal.owns($0.spec.labels) || !$0.isStackRevision && isShared($0.spec.name) }
    }

    var networkFilter: (Network) -> Bool {
        let isShared = sharing(.network)
        return { principal.owns($0.spec.labels) || $0.spec.ingress == true || isShared($0.spec.name) }
    }

    private func sharing(_ kind: SharedKind) -> (String) -> Bool {
        let policies = (principal.stacks ?? []).map { PolicySet(store).policy(of: $0) }
        return { name in policies.contains { $0.shares(kind, name) } }
    }
}

extension Principal {
    var isLimited: Bool { stacks != nil }

    /// Whether an object with these labels is within the caller's stacks. Always true for a caller without a limit.
    func owns(_ labels: [String: String]?) -> Bool { !isLimited || covers(stack: labels?[StackLabel.namespace]) }
}

extension Request {
    /// Throws status 403 for an object that is only shared with the caller's stacks.
    package func requireOwnership(of labels: [String: String]?, to action: @autoclosure () -> String) throws(APIError) {
        if !principal.owns(labels) { try requireAllStacks(to: action()) }
    }
}

extension Config {
    var isStackRevision: Bool { spec.labels?[StackLabel.revision] != nil }
}
