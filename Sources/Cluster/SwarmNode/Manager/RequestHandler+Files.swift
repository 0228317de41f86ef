import Store
import SwarmCore
import SwarmModel

/// Secrets and configs: immutable data under a unique name.
extension RequestHandler {
    func secretRequest(
        _ request: ControlRequest, using generator: inout some RandomNumberGenerator
    ) throws(SwarmError) -> Outcome {
        switch request {
        case .createSecret(let spec):
            try spec.validate()
            guard store.secrets.named(spec.name) == nil else {
                throw Self.rpc(.conflict, "secret \(spec.name) already exists")
            }
            var secret = Secret(id: Identifier.random(using: &generator))
            secret.spec = spec
            secret.retiredValues = SecretRotation(of: secret, in: store).retiredValues
            try secret.refuseRetired(spec.data)
            return Outcome(actions: [.create(.secret(secret))], response: .created(secret.id))
        case .updateSecret(let id, let version, let spec):
            guard var secret = store.secrets[id] else { throw notFound("secret", id) }
            try requireVersion(version, secret.version)
            try secret.refuseRetired(spec.data)
            let sameData = spec.data == nil || spec.data == secret.spec.data
            guard spec.name == secret.spec.name && sameData else {
                throw Self.rpc(.invalidArgument, "only updates to Labels are allowed")
            }
            secret.spec.labels = spec.labels
            return Outcome(actions: [.update(.secret(secret))], response: .done)
        case .removeSecret(let id):
            guard let secret = store.secrets[id] else { throw notFound("secret", id) }
            try refuse(removing: "secret", secret.spec.name, usedBy: store.services(with: .file(id)))
            return Outcome(actions: [.remove(.secret, id)], response: .done)
        default: throw SwarmError(.internal, "not a secret request")
        }
    }

    func configRequest(
        _ request: ControlRequest, using generator: inout some RandomNumberGenerator
    ) throws(SwarmError) -> Outcome {
        switch request {
        case .createConfig(let spec):
            try spec.validate()
            guard store.configs.named(spec.name) == nil else {
                throw Self.rpc(.conflict, "config \(spec.name) already exists")
            }
            var config = Config(id: Identifier.random(using: &generator))
            config.spec = spec
            return Outcome(actions: [.create(.config(config))], response: .created(config.id))
        case .updateConfig(let id, let version, let spec):
            guard var config = store.configs[id] else { throw notFound("config", id) }
            try requireVersion(version, config.version)
            let sameData = spec.data == nil || spec.data == config.spec.data
            guard spec.name == config.spec.name && sameData else {
                throw Self.rpc(.invalidArgument, "only updates to Labels are allowed")
            }
            config.spec.labels = spec.labels
            return Outcome(actions: [.update(.config(config))], response: .done)
        case .removeConfig(let id):
            guard let config = store.configs[id] else { throw notFound("config", id) }
            try refuse(removing: "config", config.spec.name, usedBy: store.services(with: .file(id)))
            return Outcome(actions: [.remove(.config, id)], response: .done)
        default: throw SwarmError(.internal, "not a config request")
        }
    }

    private func refuse(removing kind: String, _ name: String, usedBy users: [Service]) throws(SwarmError) {
        guard !users.isEmpty else { return }
        let own = users.filter { principal.covers(stack: $0.spec.labels?[StackLabel.namespace]) }.map(\.spec.name)
        let hidden = own.count < users.count ? ["\(users.count - own.count) outside your stacks"] : []
        let names = (own.sorted() + hidden).joined(separator: ", ")
        let noun = users.count > 1 ? "services" : "service"
        throw Self.rpc(.invalidArgument, "\(kind) '\(name)' is in use by the following \(noun): \(names)")
    }
}
