import Admission
import Store
import SwarmCore
import SwarmModel

/// The steps that complete or refuse what a request is about to store, in the order in which they run.
enum OutcomeCheck: CaseIterable {
    case tunnels, admission, entry, limits, networkPolicy, placement, volumes, stickySlots
    case egress, failover, secretVariables, priority, oneOff, singleWriter, sidecars, identity, logDriver
    case closedPorts, unenforcedLimits
    /// Last, so that a request that is refused anyway causes no call to a registry or a scanner.
    case imagePolicy

    /// After such a refusal, another check could describe a hidden object, or take too long.
    var guardsLaterChecks: Bool { [.tunnels, .admission, .entry, .limits].contains(self) }

    var code: ChangeFinding.Code {
        switch self {
        case .placement: .placement
        case .imagePolicy: .image
        default: .write
        }
    }

    /// `returning` is set if a service goes back to the version that its tasks run, which few rules may prevent.
    func apply(
        to outcome: inout RequestHandler.Outcome, of request: ControlRequest, by handler: RequestHandler,
        returning: ReturnToRunningTasks?
    ) throws(SwarmError) {
        let store: ObjectStore = handler.store
        let principal: Principal = handler.principal
        switch self {
        case .tunnels: try TunnelCheck(store: store, principal: principal).check(outcome.actions)
        case .admission: try RequestAdmission(store: store, principal: principal).admit(&outcome, returning: returning)
        case .entry:
            try outcome.review { service throws(SwarmError) in
                let verdict: Verdict = EntryCheck(store: store, principal: principal)
                    .verdict(on: service, replacing: store.services[service.id], isReturning: returning != nil)
                if let error = verdict.error { throw error }
                return verdict.warningLines
            }
        case .limits:
            guard returning?.needsRoom != false else { return }
            for action in outcome.actions { try LimitCheck(store: store).check(action) }
            try FileShareCheck(store: store, principal: principal).check(outcome.actions)
        case .networkPolicy:
            try NetworkPolicyCheck(store: store).check(outcome.actions)
            guard case .updateService(let id, _, _, _) = request else { return }
            outcome.warn(NetworkPolicyCheck(store: store).warnings(aboutUpdating: id))
        case .placement:
            do throws(SwarmError) {
                outcome.warn(try PlacementCheck(store: store, principal: principal).check(outcome.actions))
                outcome.warn(try RuntimeCheck(store: store).check(outcome.actions))
            } catch {
                guard returning != nil else { throw error }
                outcome.warn([error.message])
            }
        case .volumes:
            try VolumeSpecCheck(store: store, principal: principal, namesHarm: !handler.isRehearsed).apply(to: &outcome)
        case .stickySlots: try SlotRetention(store: store).apply(to: &outcome)
        case .egress: try outcome.review { EgressCheck(store: store).apply(to: &$0) }
        case .failover: try outcome.review { FailoverCheck(store: store, principal: principal).apply(to: &$0) }
        case .secretVariables:
            try outcome.review { service throws(SwarmError) in
                if returning == nil { try SecretVariableCheck.check(service.spec) { store.secrets[$0] } }
                return []
            }
        case .priority: try outcome.review { TaskPriority.warnings(of: $0.spec, was: store.services[$0.id]?.spec) }
        case .logDriver: try outcome.review { LogDriverCheck.warnings(of: $0.spec, in: store.cluster?.spec) }
        case .closedPorts:
            try outcome.review {
                $0.spec.endpointSpec?.ports?.isEmpty == false ? ClosedPorts(store.nodes.sorted).warnings(about: $0) : []
            }
        case .unenforcedLimits:
            try outcome.review { service in
                UnenforcedLimit.all(of: service.spec, on: store.nodes.sorted)
                    .map { "service \(service.spec.name): \($0.message). \($0.remedy)" }
            }
        case .oneOff:
            try outcome.review { service throws(SwarmError) in
                try OneOffCheck(store: store).check(service)
                return []
            }
        case .singleWriter:
            try outcome.review { service throws(SwarmError) in
                try SingleWriterCheck(store: store, principal: principal, refuses: returning == nil).check(service)
            }
        case .identity:
            try outcome.review { service throws(SwarmError) in
                try IdentityRules(store).check(service)
                return ShortNameCheck(store).apply(to: &service)
            }
        case .sidecars:
            try outcome.review { service throws(SwarmError) in
                try SidecarCheck(store: store, principal: principal).check(service)
            }
        case .imagePolicy:
            guard returning == nil else { return }
            try ImagePolicyCheck(store: store, caller: principal).check(outcome.actions)
        }
    }
}

extension RequestHandler.Outcome {
    /// Lets `body` change or refuse each service that is stored. It returns warnings.
    fileprivate mutating func review(_ body: (inout Service) throws(SwarmError) -> [String]) throws(SwarmError) {
        for (index, action) in actions.enumerated() {
            switch action {
            case .create(.service(var service)):
                warn(try body(&service))
                actions[index] = .create(.service(service))
            case .update(.service(var service)):
                warn(try body(&service))
                actions[index] = .update(.service(service))
            default: break
            }
        }
    }
}
