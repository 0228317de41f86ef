package import SwarmModel

/// Gives the specs of an earlier stack revision the ``StandingPolicy`` that their services have now.
package struct StackRollback {
    private let latest: StackSpecs
    private let deployed: [StackSpecs]

    /// `deployed` are the revisions that came from stack files, and not from rollbacks.
    package init(latest: StackSpecs, deployed: [StackSpecs]) { (self.latest, self.deployed) = (latest, deployed) }

    /// `history` has the service's own revisions, and ends with its present spec.
    package func spec(restoring target: ServiceSpec, history: [ServiceSpec]) -> ServiceSpec {
        guard let live = history.last else { return target }
        func own(_ specs: StackSpecs) -> ServiceSpec? { specs.services.first { $0.spec.name == target.name }?.spec }
        let changesVersion: Bool = own(latest).map { !StandingPolicy.isSameVersion(target, $0) } ?? true
        var without: ServiceSpec = live
        for row in target.options.differingRows(from: live.options) {
            // What is missing comes back.
            guard let value = live.labels?[row.label] else { continue }
            let isFromFile: Bool = deployed.contains { own($0)?.labels?[row.label] == value }
            let before: Int? = history.lastIndex { !row.areEquivalent($0.labels?[row.label], value) }
            let isSeparate: Bool =
                before.map { StandingPolicy.isSameVersion(history[$0], history[$0 + 1]) } ?? !isFromFile
            // With the same version, a file's change of policy is what the user takes back.
            if isSeparate, changesVersion || !isFromFile { without.labels?[row.label] = target.labels?[row.label] }
        }
        let kept: ServiceSpec = StandingPolicy.carry(from: without, to: live, into: target)
        let valid: ServiceSpec = OptionValidation.problem(of: kept, replacing: target) == nil ? kept : target
        guard changesVersion, var later = own(latest) else { return valid }
        // A revision has the networks' names, and the live spec their identifiers.
        later.labels = live.labels
        return StandingPolicy.keepingProtections(of: later, in: valid)
    }
}
