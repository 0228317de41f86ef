package import APITypes
import Admission
package import Store
package import SwarmCore
package import SwarmModel
package import SwarmNode

extension RehearsalRequest.Step {
    /// Stands for the data of a secret or a config, which a rehearsal does not get.
    private static let placeholder: String = Base64.string(Array("rehearsal".utf8))

    /// The request that a client would send now; nil if there is nothing to write.
    ///
    /// As in the API, an object outside the caller's stacks has no name.
    package func request(in store: ObjectStore, for principal: Principal = .daemon) throws(SwarmError)
        -> ControlRequest?
    {
        func isOwn(_ labels: [String: String]?) -> Bool { principal.covers(stack: labels?[StackLabel.namespace]) }
        func service(_ name: String) -> Service? {
            store.services.named(name).flatMap { isOwn($0.spec.labels) ? $0 : nil }
        }
        func secret(_ name: String) -> Secret? {
            store.secrets.named(name).flatMap { isOwn($0.spec.labels) ? $0 : nil }
        }
        func config(_ name: String) -> Config? {
            store.configs.named(name).flatMap { isOwn($0.spec.labels) ? $0 : nil }
        }
        switch self {
        case .wait: return nil
        case .createNetwork(let spec): return .createNetwork(spec)
        case .secret(var spec):
            spec.data = nil
            if let old = secret(spec.name) { return .updateSecret(id: old.id, version: old.version.index, spec) }
            if spec.driver == nil { spec.data = Self.placeholder }
            return .createSecret(spec)
        case .config(var spec):
            spec.data = nil
            if let old = config(spec.name) { return .updateConfig(id: old.id, version: old.version.index, spec) }
            spec.data = Self.placeholder
            return .createConfig(spec)
        case .service(let asked):
            var spec: ServiceSpec = Self.withFileIDs(asked, in: store, for: principal)
            _ = spec.takeSwitchedOff(stored: service(spec.name)?.spec)
            guard let old = service(spec.name) else { return .createService(spec, registryAuth: nil) }
            return .updateService(id: old.id, version: old.version.index, spec, ServiceUpdateOptions())
        case .rollBackService(let name):
            guard let old = service(name) else { throw SwarmError(.notFound, "service \(name) not found") }
            var options: ServiceUpdateOptions = .init()
            options.rollback = true
            return .updateService(id: old.id, version: old.version.index, old.spec, options)
        case .remove(.service, let name): return service(name).map { .removeService(id: $0.id) }
        case .remove(.secret, let name): return secret(name).map { .removeSecret(id: $0.id) }
        case .remove(.config, let name): return config(name).map { .removeConfig(id: $0.id) }
        case .remove(.network, let name):
            return store.networks.named(name).flatMap { isOwn($0.spec.labels) ? .removeNetwork(id: $0.id) : nil }
        case .updateNode(let id, let spec):
            return .updateNode(id: id, version: store.nodes[id]?.version.index ?? 0, spec)
        case .removeNode(let id, let force): return .removeNode(id: id, force: force)
        }
    }

    func subject(in store: ObjectStore) -> ChangeFinding.Subject {
        switch self {
        case .wait: .swarm
        case .createNetwork(let spec): ChangeFinding.Subject("network", spec.name)
        case .secret(let spec): ChangeFinding.Subject("secret", spec.name)
        case .config(let spec): ChangeFinding.Subject("config", spec.name)
        case .service(let spec): .service(spec.name)
        case .rollBackService(let name): .service(name)
        case .remove(let kind, let name): ChangeFinding.Subject(kind.rawValue, name)
        case .updateNode(let id, _), .removeNode(let id, _):
            ChangeFinding.Subject("node", store.nodes[id]?.displayName ?? id)
        }
    }

    /// The code of a refusal that no check has given one.
    var code: ChangeFinding.Code {
        switch self {
        case .createNetwork: .network
        case .remove(let kind, _) where kind != .service: .prune
        default: .write
        }
    }

    var serviceName: String? {
        switch self {
        case .service(let spec): spec.name
        case .rollBackService(let name), .remove(.service, let name): name
        default: nil
        }
    }

    /// The subjects of the earlier steps that this one needs.
    var prerequisites: [ChangeFinding.Subject] {
        guard case .service(let spec) = self else { return [] }
        let container: ContainerSpec? = spec.taskTemplate.containerSpec
        let networks = spec.attachments.compactMap(\.target).map { ChangeFinding.Subject("network", $0) }
        let secrets = (container?.secrets ?? []).map { ChangeFinding.Subject("secret", $0.secretName) }
        return networks + secrets + (container?.configs ?? []).map { ChangeFinding.Subject("config", $0.configName) }
    }

    private static func withFileIDs(_ asked: ServiceSpec, in store: ObjectStore, for principal: Principal)
        -> ServiceSpec
    {
        func isVisible(_ kind: SharedKind, _ name: String, _ labels: [String: String]?) -> Bool {
            principal.covers(stack: labels?[StackLabel.namespace])
                || (principal.stacks ?? []).contains { PolicySet(store).policy(of: $0).shares(kind, name) }
        }
        func secretID(_ name: String) -> ObjectID? {
            store.secrets.named(name).flatMap { isVisible(.secret, name, $0.spec.labels) ? $0.id : nil }
        }
        func configID(_ name: String) -> ObjectID? {
            store.configs.named(name).flatMap { isVisible(.config, name, $0.spec.labels) ? $0.id : nil }
        }
        guard var container = asked.taskTemplate.containerSpec else { return asked }
        container.secrets = container.secrets?.map { named in
            var reference: SecretReference = named
            reference.secretID = secretID(named.secretName) ?? named.secretID
            return reference
        }
        container.configs = container.configs?.map { named in
            var reference: ConfigReference = named
            reference.configID = configID(named.configName) ?? named.configID
            return reference
        }
        if let id = container.privileges?.credentialSpec?.config.flatMap(configID) {
            container.privileges?.credentialSpec?.config = id
        }
        var spec: ServiceSpec = asked
        spec.taskTemplate.containerSpec = container
        return spec
    }
}
