package import APITypes
import SwarmModel

extension RehearsalRequest {
    /// A deployment's writes in their order, with `.wait` where the client waits for tasks.
    ///
    /// `awaitsAll` says whether the user has asked to wait.
    package init(specs: StackSpecs, plan: StackPlan, over state: StackState, awaitsAll: Bool) {
        let order: DeploymentOrder = DeploymentOrder(specs, plan, over: state, awaitsAll: awaitsAll)
        let replaced: Set<String> = Set(
            plan.changes.filter { $0.kind == .service && $0.action == .replace }.map(\.name))
        var steps: [Step] = order.bases.compactMap { Step(writing: $0, of: specs) }
        steps += order.removedFirst.map(Step.init(removing:))
        var rollout: StackRollout = order.rollout
        var hasWaited: Bool = false
        while !rollout.isApplied {
            let ready: [String] = rollout.next()
            if ready.isEmpty {
                guard !hasWaited else { break }
                steps.append(.wait)
                rollout.assumeSettled()
            }
            hasWaited = ready.isEmpty
            for key in ready {
                rollout.receive(.applied(key))
                switch order.writes[key] {
                case .service(let name):
                    if replaced.contains(name) { steps.append(.remove(kind: .service, name: name)) }
                    if let spec = plan.services[name] { steps.append(.service(spec: spec)) }
                case .release(let spec): steps.append(.service(spec: spec))
                case .removal(let name): steps.append(.remove(kind: .service, name: name))
                case nil: continue
                }
            }
        }
        if order.waits, !order.removedLast.isEmpty { steps.append(.wait) }
        self.init(steps + order.removedLast.map(Step.init(removing:)))
        stack = Stack(name: specs.namespace, services: specs.services.map(\.spec.name))
    }
}

extension RehearsalRequest.Step {
    fileprivate init(removing change: StackPlan.Change) {
        let kind: RehearsalRequest.Kind =
            switch change.kind {
            case .network: .network
            case .secret: .secret
            case .config: .config
            case .service: .service
            }
        self = .remove(kind: kind, name: change.name)
    }

    fileprivate init?(writing change: StackPlan.Change, of specs: StackSpecs) {
        let name: String = change.object ?? change.name
        switch change.kind {
        case .network:
            guard let spec = specs.networks.first(where: { $0.name == name }) else { return nil }
            self = .createNetwork(spec: spec)
        case .secret:
            guard var spec = specs.secrets.first(where: { $0.name == name }) else { return nil }
            spec.data = nil
            self = .secret(spec: spec)
        case .config:
            guard var spec = specs.configs.first(where: { $0.name == name }) else { return nil }
            spec.data = nil
            self = .config(spec: spec)
        case .service: return nil
        }
    }
}
