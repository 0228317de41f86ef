package import SwarmModel

/// The body of `POST /swarmd/rehearsal`: writes that a manager plays on a copy of its store.
package struct RehearsalRequest: Sendable, Equatable, Codable {
    /// One write. Objects are named, also in a service's spec, because those of earlier steps have no ID yet.
    package enum Step: Sendable, Equatable, Codable {
        case createNetwork(spec: NetworkSpec)
        /// Creates it, or changes its labels. The data is left out.
        case secret(spec: SecretSpec)
        case config(spec: ConfigSpec)
        /// Creates or updates the service of that name.
        case service(spec: ServiceSpec)
        case rollBackService(name: String)
        case remove(kind: Kind, name: String)
        case updateNode(id: ObjectID, spec: NodeSpec)
        case removeNode(id: ObjectID, force: Bool)
        /// The client waits here until the writes so far have taken effect. The last step implies one.
        case wait
    }

    package enum Kind: String, Sendable, Codable { case network, secret, config, service }

    package static let route: String = "/swarmd/rehearsal"

    package var steps: [Step]

    package init(_ steps: [Step]) { self.steps = steps }

    enum CodingKeys: String, CodingKey { case steps = "Steps" }
}
