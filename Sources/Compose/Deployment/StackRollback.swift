package import SwarmModel

/// The specs for a return to a stack's revision, with the ``StandingPolicy`` that has been set since.
package enum StackRollback {
    /// `later` are the revisions after the target, oldest first. `running` are the stack's services now.
    package static func specs(of target: StackSpecs, later: [StackSpecs], running: [ServiceSpec]) -> StackSpecs {
        var result: StackSpecs = target
        for (index, service) in target.services.enumerated() {
            let name: String = service.spec.name
            let deployed: [ServiceSpec] = later.compactMap { $0.services.first { $0.spec.name == name }?.spec }
            let restored: ServiceSpec = StandingPolicy.restoring(service.spec, before: deployed)
            guard let last = deployed.last, let live = running.first(where: { $0.name == name }) else { continue }
            var current: ServiceSpec = live
            // What `service update` has set stays. What is missing comes back: Docker's client drops `x-swarmd`.
            current.labels = (current.labels ?? [:]).merging(last.labels ?? [:]) { own, _ in own }
            var kept: ServiceSpec = StandingPolicy.carry(from: last, to: current, into: restored)
            // A revision may never have been deployed. Only a value that the service has is known to be admitted.
            for row in kept.options.differingRows(from: live.options) {
                kept.labels?[row.label] = service.spec.labels?[row.label]
            }
            if OptionValidation.problem(of: kept, replacing: service.spec) == nil { result.services[index].spec = kept }
        }
        return result
    }
}
