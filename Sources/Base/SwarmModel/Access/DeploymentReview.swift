/// The body of `POST /swarmd/admission/review`.
///
/// The objects that a deployment is about to create or update. Services name their networks, secrets and configs.
package struct DeploymentReview: Sendable, Codable {
    /// On a stack's revision that a caller limited to stacks has written.
    package static let limitedLabel = "com.swarmd.stack.limited"

    package var networks: [NetworkSpec]?
    package var secrets: [SecretSpec]?
    package var configs: [ConfigSpec]?
    package var services: [ServiceSpec]?

    package init(
        networks: [NetworkSpec]? = nil, secrets: [SecretSpec]? = nil, configs: [ConfigSpec]? = nil,
        services: [ServiceSpec]? = nil
    ) {
        (self.networks, self.secrets, self.configs, self.services) = (networks, secrets, configs, services)
    }

    enum CodingKeys: String, CodingKey {
        case networks = "Networks"
        case secrets = "Secrets"
        case configs = "Configs"
        case services = "Services"
    }
}
