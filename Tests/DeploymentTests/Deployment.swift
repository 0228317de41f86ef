import APITypes
import Compose
import Store
import SwarmCore
import SwarmModel

/// What `stack deploy` makes of a file before it writes.
struct Deployment {
    let specs: StackSpecs
    let plan: StackPlan
    let request: RehearsalRequest
    let warnings: [String]
    let state: StackState
    let shortfalls: [String]

    init(_ file: DrawnFile, over store: ObjectStore, prunes: Bool = false, waits: Bool = false) throws {
        let state = StackState(
            networks: store.networks.sorted, secrets: store.secrets.sorted, configs: store.configs.sorted,
            services: store.services.sorted)
        let wanted: StackSpecs = try file.specs()
        let same: [Secret] = wanted.secrets.flatMap { spec in
            StackVersions.secrets(of: spec.name, wanted.namespace, state).filter { $0.spec.data == spec.data }
        }
        var resolved: StackSpecs = StackVersions.resolve(wanted, over: state, sameSecrets: Set(same.map(\.id)))
        let renames: [String] = resolved.markRenames(over: state, prunes: prunes, canWait: true)
        let edits = UnappliedEdits(resolved, over: state)
        warnings = renames + edits.warnings
        specs = resolved
        self.state = state
        shortfalls = edits.shortfalls
        plan = StackPlan(specs, over: state, prune: prunes ? .everything : .nothing)
        request = RehearsalRequest(specs: specs, plan: plan, over: state, awaitsAll: waits)
    }

    /// `subject` is such as `volume mix_v`.
    func warns(about subject: String) -> Bool { warnings.contains { $0.hasPrefix(subject + ":") } }
}
