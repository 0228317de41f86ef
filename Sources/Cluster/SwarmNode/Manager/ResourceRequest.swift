import Store
import SwarmCore
package import SwarmModel

/// A change to a custom resource of any kind.
package enum ResourceRequest: Sendable, Equatable {
    case create(CustomResourceSpec)
    /// Sets the labels and the payload. The kind and the name cannot change.
    case update(id: ObjectID, version: UInt64, CustomResourceSpec)
    case remove(kind: String, id: ObjectID)

    var kind: String {
        switch self {
        case .create(let spec), .update(_, _, let spec): spec.kind
        case .remove(let kind, _): kind
        }
    }

    var subject: String { "a resource of kind \(kind)" }

    func outcome(
        in store: ObjectStore, using generator: inout some RandomNumberGenerator
    ) throws(SwarmError) -> RequestHandler.Outcome {
        guard kind.lowercased() != FeatureUse.kind else {
            throw SwarmError(.invalidArgument, "cannot change \(subject): the swarm maintains that kind itself")
        }
        switch self {
        case .create(let spec):
            try spec.validate()
            guard store.resource(ofKind: spec.kind, named: spec.name) == nil else {
                throw SwarmError(.conflict, "\(spec.kind) \(spec.name) already exists")
            }
            let resource = CustomResource(id: Identifier.random(using: &generator), spec: spec)
            return .init(actions: [.create(.resource(resource))], response: .created(resource.id))
        case .update(let id, let version, let spec):
            var resource = try existing(id, in: store)
            guard version == resource.version.index else {
                throw RequestHandler.rpc(.outdatedVersion, "update out of sequence")
            }
            guard spec.name == resource.spec.name else {
                throw SwarmError(.invalidArgument, "cannot rename \(kind) \(resource.spec.name): create a new one")
            }
            try spec.validate()
            resource.spec = spec
            return .init(actions: [.update(.resource(resource))], response: .done)
        case .remove(_, let id):
            return .init(actions: [.remove(.resource, try existing(id, in: store).id)], response: .done)
        }
    }

    private func existing(_ id: ObjectID, in store: ObjectStore) throws(SwarmError) -> CustomResource {
        guard let resource = store.resources[id], resource.spec.kind == kind else {
            throw SwarmError(.notFound, "\(kind) \(id) not found")
        }
        return resource
    }
}
