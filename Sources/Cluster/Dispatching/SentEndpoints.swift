import HashTreeCollections
import SwarmCore
import SwarmModel

/// Remembers which version of each service a node was sent, so that the next one can go as ``EndpointChanges``.
struct SentEndpoints: Sendable {
    /// A class, because most nodes hold the same version.
    private final class Version: Sendable {
        let service: ServiceEndpoints
        let fingerprint: UInt64

        init(_ service: ServiceEndpoints, _ fingerprint: UInt64) {
            (self.service, self.fingerprint) = (service, fingerprint)
        }
    }

    /// By node and service.
    private var held: TreeDictionary<ObjectID, TreeDictionary<ObjectID, Version>> = [:]
    /// By fingerprint, and by pair of fingerprints: what was found for one node serves the others.
    private var versions: [UInt64: Version] = [:]
    private var differences: [[UInt64]: EndpointChanges] = [:]

    mutating func storeChanged() { (versions, differences) = ([:], [:]) }

    mutating func forget(_ node: ObjectID) { held[node] = nil }

    /// The node holds exactly these services now.
    mutating func reset(
        _ node: ObjectID, to services: KeyedList<ServiceEndpoints>, _ sent: LeaderSession.Fingerprints
    ) {
        var own: TreeDictionary<ObjectID, Version> = [:]
        for service in services { own[service.id] = version(of: service, sent) }
        held[node] = own
    }

    /// Must see every update of a node after ``reset(_:to:_:)``. Other nodes get whole lists.
    mutating func shorten(_ delta: AssignmentDelta, for node: ObjectID, _ sent: LeaderSession.Fingerprints)
        -> AssignmentDelta
    {
        guard var own = held.removeValue(forKey: node) else { return delta }
        defer { held[node] = own }
        for case .endpoints(let id) in delta.removed { own[id] = nil }
        var short: AssignmentDelta = AssignmentDelta(removed: delta.removed)
        for item in delta.changed {
            if case .endpoints(let service) = item {
                let (old, new): (Version?, Version?) = (own[service.id], version(of: service, sent))
                own[service.id] = new
                if let old, let new, let changes = difference(from: old, to: new) {
                    short.endpointChanges.append(changes)
                    continue
                }
            }
            short.changed.append(item)
        }
        return short
    }

    /// Nil for a service that is no longer than a change of it.
    private mutating func version(of service: ServiceEndpoints, _ sent: LeaderSession.Fingerprints) -> Version? {
        guard service.endpoints.count > 1, let fingerprint = sent[.endpoints(service.id)] else { return nil }
        if versions[fingerprint] == nil { versions[fingerprint] = Version(service, fingerprint) }
        return versions[fingerprint]
    }

    private mutating func difference(from old: Version, to new: Version) -> EndpointChanges? {
        let key: [UInt64] = [old.fingerprint, new.fingerprint]
        if differences[key] == nil { differences[key] = EndpointChanges(from: old.service, to: new.service) }
        return differences[key]
    }
}
