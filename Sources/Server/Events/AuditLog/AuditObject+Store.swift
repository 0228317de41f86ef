import Admission
package import Store
import SwarmCore
import SwarmModel
package import SwarmNode

extension AuditObject {
    package init(_ object: StoreObject) {
        switch object {
        case .cluster(let cluster): self.init("swarm", id: cluster.id)
        case .node(let node): self.init("node", name: node.description.hostname ?? "", id: node.id)
        case .service(let service): self.init(service.spec, id: service.id)
        case .network(let network):
            self.init("network", name: network.spec.name, id: network.id, labels: network.spec.labels)
        case .secret(let secret): self.init("secret", name: secret.spec.name, id: secret.id, labels: secret.spec.labels)
        case .config(let config): self.init("config", name: config.spec.name, id: config.id, labels: config.spec.labels)
        case .task(let task): self.init("task", name: task.displayName, id: task.id, labels: task.serviceLabels)
        case .resource(let resource):
            self = Self.volumes(in: object).first ?? AuditObject(resource.spec, id: resource.id)
        }
    }

    /// The volume of a record, or those of an operation. A backup's command is left out, as it may hold a password.
    static func volumes(in object: StoreObject?) -> [AuditObject] {
        guard case .resource(let resource)? = object else { return [] }
        if let volume = try? resource.spec.payload(as: TrackedVolume.self) {
            let detail: String = volume.node.map { "node " + $0 } ?? ""
            return [AuditObject(TrackedVolume.kind, name: volume.name, stack: volume.stack ?? "", detail: detail)]
        }
        guard let operation = try? resource.spec.payload(as: VolumeOperation.self) else { return [] }
        let facts: [(String, String?)] = [
            ("node", operation.node), ("target", operation.backup?.target ?? operation.restore?.target),
            ("mode", operation.backup?.mode.rawValue), ("from", operation.restore?.volume),
            ("snapshot", operation.restore?.snapshot), ("copy", operation.restore?.oldCopy),
        ]
        let detail: String = facts.compactMap { name, value in value.map { name + " " + $0 } }.joined(separator: ", ")
        return operation.names.map {
            AuditObject(TrackedVolume.kind, name: $0, id: operation.id, stack: operation.stack ?? "", detail: detail)
        }
    }

    /// What a request asks to create. Nil for other requests, whose object is in the store.
    package init?(createdBy request: ControlRequest) {
        switch request {
        case .createService(let spec, _): self.init(spec, id: "")
        case .createNetwork(let spec): self.init("network", name: spec.name, labels: spec.labels)
        case .createSecret(let spec): self.init("secret", name: spec.name, labels: spec.labels)
        case .createConfig(let spec): self.init("config", name: spec.name, labels: spec.labels)
        case .resource(.create(let spec)) where (try? LeaderCommand(request)) == nil: self.init(spec, id: "")
        default: return nil
        }
    }

    /// The stored object of a kind that has this ID or name.
    package init?(_ kind: String, _ reference: String, in store: ObjectStore) {
        let found: StoreObject? =
            switch kind {
            case "service": (store.services[reference] ?? store.services.named(reference)).map { .service($0) }
            case "network": (store.networks[reference] ?? store.networks.named(reference)).map { .network($0) }
            case "secret": (store.secrets[reference] ?? store.secrets.named(reference)).map { .secret($0) }
            case "config": (store.configs[reference] ?? store.configs.named(reference)).map { .config($0) }
            case Quarantine.kind:
                (store.services[reference] ?? store.services.named(reference)).map { .service($0) }
                    ?? store.tasks[reference].map { .task($0) }
            case TrackedVolume.kind: store.resources[TrackedVolume.resourceID(of: reference)].map { .resource($0) }
            case "node": store.nodes[reference].map { .node($0) }
            default:
                (store.resources[reference] ?? store.resource(ofKind: kind, named: reference)).map { .resource($0) }
            }
        guard let found else { return nil }
        self.init(found)
    }

    private init(_ spec: ServiceSpec, id: String) {
        let image = Redaction.image(spec.taskTemplate.containerSpec?.image ?? "")
        self.init("service", name: spec.name, id: id, labels: spec.labels, detail: image)
    }

    private init(_ spec: CustomResourceSpec, id: String) {
        self.init(spec.kind, name: spec.name, id: id, labels: spec.labels)
        if spec.kind == StackPolicy.kind, name != StackPolicy.defaultName { stack = name }
        if spec.kind == ImagePolicy.kind, let policy = try? StoredImagePolicy(CustomResource(id: id, spec: spec)) {
            (name, stack) = (policy.stack ?? name, policy.stack ?? "")
        }
        guard spec.kind == "token" || spec.kind == "certificate-role",
            let grant = try? Packed.decode(Grant.self, from: spec.payload.bytes)
        else { return }
        name = grant.commonName ?? name
        detail = "role " + (grant.role ?? "none") + (grant.stacks.map { ", stacks " + $0.joined(separator: " ") } ?? "")
        if let session = grant.session { detail = "subject \(session.subject) at \(session.issuer), \(detail)" }
    }
}

/// The fields of a token or a certificate mapping that say which rights it gives.
private struct Grant: Decodable {
    struct Session: Decodable {
        var issuer: String
        var subject: String
    }

    var session: Session?
    var commonName: String?
    var role: String?
    var stacks: [String]?
}
