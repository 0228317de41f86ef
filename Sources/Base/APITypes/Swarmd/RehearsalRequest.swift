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

    /// The stack whose files the steps deploy. A manager of release 0.5 ignores it.
    package struct Stack: Sendable, Equatable, Codable {
        package var name: String
        /// The names of all services in the files, also of those that no step writes.
        package var services: [String]
        /// Whether the client promotes each canary at once.
        package var skipsCanaries: Bool?
        /// Whether the written images must still exist, as before a rollback.
        package var checksImages: Bool?
        /// Whether the report is to list the mounts, as for a plan.
        package var listsMounts: Bool?

        package init(name: String, services: [String]) {
            self.name = name
            self.services = services
        }

        enum CodingKeys: String, CodingKey {
            case name = "Name", services = "Services", skipsCanaries = "SkipsCanaries", checksImages = "ChecksImages"
            case listsMounts = "ListsMounts"
        }
    }

    package static let route: String = "/swarmd/rehearsal"
    /// A write with this parameter does not repeat the harm to data and the pending changes as warnings.
    package static let rehearsedParameter: String = "rehearsed"

    package var steps: [Step]
    package var stack: Stack?
    /// The registry logins, by the services' names. If it is nil, no registry or scanner is asked about an image.
    package var logins: [String: String]?

    package init(_ steps: [Step], logins: [String: String]? = nil) {
        self.steps = steps
        self.logins = logins
    }

    /// The objects that the steps create or update. Of two specs for one service, the last counts.
    package var writes: DeploymentReview {
        var networks: [NetworkSpec] = []
        var secrets: [SecretSpec] = []
        var configs: [ConfigSpec] = []
        var services: [String: ServiceSpec] = [:]
        for step in steps {
            switch step {
            case .createNetwork(let spec): networks.append(spec)
            case .secret(let spec): secrets.append(spec)
            case .config(let spec): configs.append(spec)
            case .service(let spec): services[spec.name] = spec
            default: continue
            }
        }
        return DeploymentReview(
            networks: networks, secrets: secrets, configs: configs,
            services: services.sorted { $0.key < $1.key }.map(\.value))
    }

    enum CodingKeys: String, CodingKey { case steps = "Steps", stack = "Stack", logins = "Logins" }
}
