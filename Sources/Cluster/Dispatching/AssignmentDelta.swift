import SwarmCore
package import SwarmModel

/// Names one item of an assignment.
package enum AssignmentKey: Sendable, Hashable, Comparable {
    case task(ObjectID), network(ObjectID), secret(ObjectID), config(ObjectID)
    /// The endpoints of one service.
    case endpoints(ObjectID)
}

package enum AssignmentItem: Sendable, Equatable {
    case task(SwarmTask), network(Network), secret(Secret), config(Config)
    case endpoints(ServiceEndpoints)

    package var key: AssignmentKey {
        switch self {
        case .task(let task): .task(task.id)
        case .network(let network): .network(network.id)
        case .secret(let secret): .secret(secret.id)
        case .config(let config): .config(config.id)
        case .endpoints(let service): .endpoints(service.id)
        }
    }

    /// Equal fingerprints of one key mean equal items: what is stored is known by its version, and a set of
    /// endpoints by what it is made of.
    package var fingerprint: UInt64 {
        switch self {
        case .task(let task): task.version.index
        case .network(let network): network.version.index
        case .secret(let secret): secret.version.index
        case .config(let config): config.version.index
        case .endpoints(let service): service.fingerprint
        }
    }

    /// About how many bytes it takes on its way: what may be long counts as it is, all else as what is usual.
    var size: Int {
        switch self {
        case .secret(let secret): secret.spec.data?.utf8.count ?? 0
        case .config(let config): config.spec.data?.utf8.count ?? 0
        case .endpoints(let service): service.endpoints.count * Self.endpointBytes
        case .task, .network: Self.objectBytes
        }
    }
    private static let endpointBytes = 200
    private static let objectBytes = 1000
}

/// What turns one assignment into the next one.
package struct AssignmentDelta: Sendable, Equatable {
    package var changed: [AssignmentItem]
    package var removed: [AssignmentKey]
    /// For services that the receiver holds already.
    package var endpointChanges: [EndpointChanges] = []

    package init(changed: [AssignmentItem] = [], removed: [AssignmentKey] = []) {
        (self.changed, self.removed) = (changed, removed)
    }

    package var isEmpty: Bool { changed.isEmpty && removed.isEmpty && endpointChanges.isEmpty }
    /// About how many bytes it takes on its way.
    var size: Int { changed.reduce(0) { $0 + $1.size } }

    /// As much of it as may be sent at once, but one item at least; what is removed comes last.
    func beginning(upTo bytesMax: Int) -> AssignmentDelta {
        var left = bytesMax
        let fitting = changed.prefix { item in
            defer { left -= item.size }
            return left == bytesMax || item.size <= left
        }
        return fitting.count == changed.count ? self : AssignmentDelta(changed: Array(fitting))
    }
}

extension Assignment {
    private var sharedObjects: [AssignmentItem] {
        networks.map { .network($0) } + secrets.map { .secret($0) } + configs.map { .config($0) }
    }

    package var fingerprints: [AssignmentKey: UInt64] { fingerprints(ofServices: \.fingerprint) }

    func fingerprints(ofServices fingerprint: (ServiceEndpoints) -> UInt64?) -> [AssignmentKey: UInt64] {
        var result: [AssignmentKey: UInt64] = [:]
        result.reserveCapacity(services.count + tasks.count + networks.count)
        for item in sharedObjects { result[item.key] = item.fingerprint }
        for service in services { result[.endpoints(service.id)] = fingerprint(service) }
        tasks.visit { result[.task($0.id)] = $0.version.index }
        return result
    }

    /// What somebody lacks who holds items with these fingerprints.
    package func delta(from held: [AssignmentKey: UInt64]) -> AssignmentDelta {
        delta(from: held, to: fingerprints)
    }

    /// - Parameter current: the fingerprints of this assignment.
    package func delta(from held: [AssignmentKey: UInt64], to current: [AssignmentKey: UInt64]) -> AssignmentDelta {
        var changed = sharedObjects.filter { held[$0.key] != current[$0.key] }
        for service in services where held[.endpoints(service.id)] != current[.endpoints(service.id)] {
            changed.append(.endpoints(service))
        }
        tasks.visit { if held[.task($0.id)] != $0.version.index { changed.append(.task($0)) } }
        return AssignmentDelta(changed: changed, removed: held.keys.filter { current[$0] == nil }.sorted())
    }

    /// What turns `old` into this assignment, within one epoch. Services that they share are not read.
    package func delta(since old: Assignment) -> AssignmentDelta {
        var (before, after) = (old, self)
        (before.services, after.services) = ([], [])
        var delta = after == before ? AssignmentDelta() : after.delta(from: before.fingerprints)
        for change in services.changes(since: old.services) {
            if let old = change.old, let new = change.new, let changes = EndpointChanges(from: old, to: new) {
                delta.endpointChanges.append(changes)
            } else if let service = change.new {
                delta.changed.append(.endpoints(service))
            } else {
                delta.removed.append(.endpoints(change.id))
            }
        }
        return delta
    }

    /// The assignment after that change; lists stay in the order of their identifiers.
    package mutating func apply(_ delta: AssignmentDelta) {
        for key in delta.removed {
            switch key {
            case .task(let id): tasks.remove(id: id)
            case .network(let id): networks.removeAll { $0.id == id }
            case .secret(let id): secrets.removeAll { $0.id == id }
            case .config(let id): configs.removeAll { $0.id == id }
            case .endpoints(let id): services.remove(id: id)
            }
        }
        for item in delta.changed {
            switch item {
            case .task(let task): tasks.put(task)
            case .network(let network): networks.place(network, by: \.id)
            case .secret(let secret): secrets.place(secret, by: \.id)
            case .config(let config): configs.place(config, by: \.id)
            case .endpoints(let service): services.put(service)
            }
        }
        for changes in delta.endpointChanges { changes.apply(to: &services) }
    }
}

extension Array {
    /// Replaces the element of that identifier, or inserts it in order.
    mutating func place(_ element: Element, by id: (Element) -> String) {
        let key = id(element)
        let index = indices.partitionPoint { id(self[$0]) >= key }
        if index < count, id(self[index]) == key { self[index] = element } else { insert(element, at: index) }
    }
}
