import Admission
import Store
import SwarmCore
import SwarmModel

/// Applies admission to a request on the leader, with the same state that the request's write is based on.
struct RequestAdmission {
    private let store: ObjectStore
    private let principal: Principal
    private let check: AdmissionCheck

    init(store: ObjectStore, principal: Principal) {
        (self.store, self.principal, check) = (store, principal, AdmissionCheck(store: store, principal: principal))
    }

    /// Runs before any other check, whose errors could describe another stack's objects. Returns warnings.
    func admit(_ request: ControlRequest) throws(SwarmError) -> [String] {
        switch request {
        case .createService(let spec, _): try check.requireAccess(to: "service \(spec.name)", labels: spec.labels)
        case .updateService(let id, _, _, _), .removeService(let id):
            try requireAccess("service", id, store.services[id]?.spec.labels)
        case .createNetwork(let spec): return try enforce(check.verdict(onNew: spec))
        case .removeNetwork(let id): try requireAccess("network", id, store.networks[id]?.spec.labels)
        case .createSecret(let spec):
            return try enforce(check.verdict(onNew: .secret, named: spec.name, labels: spec.labels))
        case .updateSecret(let id, _, let spec):
            let old = store.secrets[id]?.spec.labels
            return try enforce(check.verdict(onRelabeling: .secret, named: spec.name, from: old, to: spec.labels))
        case .removeSecret(let id): try requireAccess("secret", id, store.secrets[id]?.spec.labels)
        case .createConfig(let spec):
            return try enforce(check.verdict(onNew: .config, named: spec.name, labels: spec.labels))
        case .updateConfig(let id, _, let spec):
            let old = store.configs[id]?.spec.labels
            return try enforce(check.verdict(onRelabeling: .config, named: spec.name, from: old, to: spec.labels))
        case .removeConfig(let id): try requireAccess("config", id, store.configs[id]?.spec.labels)
        case .resource(let request) where request.kind.lowercased() == StackPolicy.kind:
            guard principal.role == .admin, principal.stacks == nil else {
                throw SwarmError(.permissionDenied, "\(principal) cannot change policies: that needs an admin")
            }
        case .resource, .initializeSwarm, .leaveSwarm, .updateSwarm, .updateNode, .removeNode, .joinSwarm, .attachment:
            guard principal.stacks == nil else {
                throw SwarmError(.permissionDenied, "\(principal) is limited to stacks, and cannot change the swarm")
            }
        }
        return []
    }

    func returnToRunningTasks(_ request: ControlRequest, _ actions: [StoreAction]) -> ReturnToRunningTasks? {
        guard case .updateService(let id, _, _, let options) = request, let old = store.services[id],
            case .update(.service(let new)) = actions.first
        else { return nil }
        return ReturnToRunningTasks(
            from: old, to: new, isRollback: options.rollback || options.revision != nil, in: store)
    }

    /// Judges services as they will be stored, so that creations, updates and all rollbacks get the same check.
    func admit(_ outcome: inout RequestHandler.Outcome, returning: ReturnToRunningTasks?) throws(SwarmError) {
        for (index, action) in outcome.actions.enumerated() {
            switch action {
            case .update(.service(var service)) where returning != nil:
                let old: Service? = store.services[service.id]
                let priorities = PriorityCheck(store: store, isCallerLimited: principal.stacks != nil)
                if let old { outcome.warn(priorities.limitReturn(of: &service.spec, from: old.spec)) }
                if returning?.needsRoom == true { _ = try enforce(check.quotaVerdict(on: service, replacing: old)) }
                _ = try enforce(check.routeVerdict(on: service.spec, replacing: old?.spec))
                let verdict: Verdict = check.verdict(on: service, replacing: old)
                outcome.warn(verdict.asWarnings.warningLines)
                // New tasks of this version must be able to start as the running ones did.
                if let task = returning?.task {
                    (service.volumeRule, service.isRestricted) = (task.volumeRule, task.isRestricted)
                }
                if verdict.refusals.isEmpty { check.confine(&service, replacing: old) }
                outcome.actions[index] = .update(.service(service))
            case .create(let object):
                let admitted = try admitted(object, &outcome)
                outcome.actions[index] = .create(admitted)
            case .update(let object):
                let admitted = try admitted(object, &outcome)
                outcome.actions[index] = .update(admitted)
            case .remove: continue
            }
        }
    }

    private func admitted(
        _ object: StoreObject, _ outcome: inout RequestHandler.Outcome
    ) throws(SwarmError) -> StoreObject {
        switch object {
        case .service(var service):
            let old = store.services[service.id]
            outcome.warn(try enforce(check.verdict(on: service, replacing: old)))
            check.confine(&service, replacing: old)
            return .service(service)
        case .config(var config):
            let old = store.configs[config.id]?.spec.labels
            config.spec.labels = check.storedLabels(ofConfig: config.spec.labels, was: old)
            return .config(config)
        default: return object
        }
    }

    private func requireAccess(_ kind: String, _ id: ObjectID, _ labels: [String: String]?) throws(SwarmError) {
        try check.requireAccess(to: "\(kind) \(id)", labels: labels)
    }

    private func enforce(_ verdict: Verdict) throws(SwarmError) -> [String] {
        if let error = verdict.error { throw error }
        return verdict.warningLines
    }
}

extension RequestHandler.Outcome {
    /// Adds warnings to the response. Only `created` carries any, so an update with warnings is answered with that.
    mutating func warn(_ warnings: [String]) {
        guard !warnings.isEmpty else { return }
        switch response {
        case .created(let id, let earlier): response = .created(id, warnings: earlier + warnings)
        case .done: response = .created("", warnings: warnings)
        }
    }
}
