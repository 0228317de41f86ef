import Store
package import SwarmCore
package import SwarmModel

/// A request that the leader carries out against its own state. It sets no spec, so no policy for specs applies.
///
/// Released managers expect most of them as the creation of a resource, although none is stored.
package enum LeaderCommand: Sendable {
    case job(JobCommand)
    case volume(VolumeCommand)
    /// Of a service or a task.
    case quarantine(ObjectID, QuarantineRequest)
    case release(ObjectID)
    case place(service: ObjectID, PlacementRequest)
    case scale(service: ObjectID, ScalingStep)
    case rotateSecret(ObjectID, version: UInt64, SecretSpec)
    /// Accepts the pending changes of the newest feature level.
    case confirmLevel
    case encryptLinks(LinkEncryptionStep)

    /// Nil for any other request. Throws if a command cannot be read, so that it is never stored as a resource.
    package init?(_ request: ControlRequest) throws(SwarmError) {
        switch request {
        case .resource(.create(let spec)):
            switch spec.kind {
            case JobCommand.kind: self = .job(try spec.payload(as: JobCommand.self))
            case VolumeCommand.kind: self = .volume(try spec.payload(as: VolumeCommand.self))
            case Quarantine.kind: self = .quarantine(spec.name, try spec.payload(as: QuarantineRequest.self))
            case PlacementRequest.kind: self = .place(service: spec.name, try spec.payload(as: PlacementRequest.self))
            case ScalingStep.kind: self = .scale(service: spec.name, try spec.payload(as: ScalingStep.self))
            case FeatureUse.kind: self = .confirmLevel
            case LinkEncryptionStep.kind: self = .encryptLinks(try spec.payload(as: LinkEncryptionStep.self))
            default: return nil
            }
        case .resource(.remove(Quarantine.kind, let id)): self = .release(id)
        case .updateSecret(let id, let version, let spec) where spec.isRotation:
            self = .rotateSecret(id, version: version, spec)
        default: return nil
        }
    }

    package func request() throws(SwarmError) -> ControlRequest {
        switch self {
        case .job(let command): .resource(.create(try CustomResourceSpec(name: command.action.rawValue, command)))
        case .volume(let command): .resource(.create(try CustomResourceSpec(name: "volumes", command)))
        case .quarantine(let id, let asked): .resource(.create(try CustomResourceSpec(name: id, asked)))
        case .release(let id): .resource(.remove(kind: Quarantine.kind, id: id))
        case .place(let id, let asked): .resource(.create(try CustomResourceSpec(name: id, asked)))
        case .scale(let id, let step): .resource(.create(try CustomResourceSpec(name: id, step)))
        case .rotateSecret(let id, let version, let spec): .updateSecret(id: id, version: version, spec)
        case .encryptLinks(let step): .resource(.create(try CustomResourceSpec(name: "overlays", step)))
        case .confirmLevel: .resource(.create(try CustomResourceSpec(name: "confirm", FeatureUse(level: .newest))))
        }
    }

    /// Nil if the caller's role suffices. A stack limit is checked where the command finds its objects.
    func refusal(of caller: Principal) -> String? {
        switch self {
        case .job(let command) where command.action == .alert && caller.role == .alerter: nil
        case .job, .place, .rotateSecret, .volume(.backup(_, _, _, nil, _)), .volume(.verify(_, _, nil, _)),
            .volume(.restore), .volume(.restoreAll):
            caller.role >= .deployer ? nil : "that needs a deployer"
        case .quarantine, .release, .volume(.move), .volume(.backup),
            .volume(.verify), .volume(.confirmRetention), .volume(.startEmpty), .volume(.adopt), .volume(.track),
            .volume(.cancel):
            caller.role >= .operator ? nil : "that needs an operator"
        case .volume(.setLossPolicy), .confirmLevel:
            caller.role == .admin && caller.stacks == nil ? nil : "that needs an admin"
        case .scale, .encryptLinks, .volume(.report), .volume(.noteCandidates), .volume(.noteMounted):
            caller.identity == .daemon && caller.role == .admin ? nil : "only nodes can do that"
        }
    }

    /// False for the records that the daemon keeps of volumes by itself.
    package var isAudited: Bool { if case .volume = self { auditAction != nil } else { true } }

    var auditAction: String? {
        switch self {
        case .job(let command): "service." + command.action.rawValue
        case .volume(let command): command.auditAction
        case .quarantine: "quarantine.create"
        case .release: "quarantine.remove"
        case .place(_, let asked): asked.slot == nil ? "service.rebalance" : "service.reassign"
        case .scale: "service.autoscale"
        case .confirmLevel: "feature.confirm"
        case .encryptLinks: "network.encrypt"
        case .rotateSecret: nil
        }
    }
}
