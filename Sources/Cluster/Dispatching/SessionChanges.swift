import Store
import SwarmCore
import SwarmModel

/// An update for one node, found without reading the services that have not changed.
struct SessionChanges {
    private(set) var delta = AssignmentDelta()
    /// One for each changed item.
    private var fingerprints: [UInt64] = []

    init() {}

    /// Compares the node's tasks, secrets and configs and the given services with `sent`, the fingerprints of what the
    /// node holds. All other services must be up to date there.
    ///
    /// Returns nil if the node's networks have changed, because any service may then come or go.
    init?(
        for node: ObjectID, services: [ObjectID], sent: [AssignmentKey: UInt64], _ store: ObjectStore,
        _ directory: inout EndpointDirectory
    ) {
        let assignment = Assignment(withoutServicesOf: store, node: node)
        let objects = assignment.delta(from: sent.filter { if case .endpoints = $0.key { false } else { true } })
        for case .network in objects.changed.map(\.key) + objects.removed { return nil }
        delta.removed = objects.removed
        for item in objects.changed { add(item, fingerprint: item.fingerprint) }
        let networks = Set(assignment.networks.map(\.id))
        for id in services {
            if Self.isListed(id, on: assignment.networks, in: store),
                let view = directory.view(id, in: store, on: networks.contains)
            {
                if sent[.endpoints(id)] != view.fingerprint { add(view) }
            } else if sent[.endpoints(id)] != nil {
                delta.removed.append(.endpoints(id))
            }
        }
    }

    mutating func add(_ item: AssignmentItem, fingerprint: UInt64) {
        delta.changed.append(item)
        fingerprints.append(fingerprint)
    }

    /// Adds those of the services that the node holds in an outdated state.
    mutating func addOutdated(
        _ services: [ObjectID], sent: [AssignmentKey: UInt64], _ store: ObjectStore,
        _ directory: inout EndpointDirectory
    ) {
        for id in services {
            guard let held = sent[.endpoints(id)],
                let view = directory.view(id, in: store, on: { sent[.network($0)] != nil }), held != view.fingerprint
            else { continue }
            add(view)
        }
    }

    func record(in sent: inout [AssignmentKey: UInt64]) {
        for key in delta.removed { sent[key] = nil }
        for (item, fingerprint) in zip(delta.changed, fingerprints) { sent[item.key] = fingerprint }
    }

    /// A removed service is listed on the networks on which it still has tasks.
    private static func isListed(_ id: ObjectID, on networks: [Network], in store: ObjectStore) -> Bool {
        if let service = store.services[id] {
            return networks.contains { service.isListed(on: $0.id, isIngress: $0.spec.ingress == true) }
        }
        var used: Set<ObjectID> = []
        store.forEachTask(ofService: id) { used.formUnion(($0.networksAttachments ?? []).map(\.network.id)) }
        return networks.contains { used.contains($0.id) }
    }

    private mutating func add(_ view: EndpointDirectory.View) {
        add(.endpoints(view.service), fingerprint: view.fingerprint)
    }
}
