import Compose
import SwarmClient
import SwarmCore
import SwarmModel

/// Chooses the registry logins of the services that a deployment writes.
enum StackLogins {
    /// Returns the logins by the services' names. It fails if a service could not start for lack of one.
    ///
    /// `needs` is by the services' names too. A rollback has none, and its images have a check of their own.
    static func choose(
        for intent: StackIntent, needs: [String: ServiceLogin.Need]?, _ invocation: Invocation
    ) async throws -> [String: String] {
        let old: [ServiceSpec] = intent.snapshot.state.services.map(\.spec)
        let deployed: [String: ServiceSpec] = Dictionary(old.map { ($0.name, $0) }) { first, _ in first }
        let touched: Set<String> = Set(intent.plan.touchedServices)
        let replaced: [StackPlan.Change] = intent.plan.changes.filter { $0.kind == .service && $0.action == .replace }
        let specs: [ServiceSpec] = intent.plan.services.values.sorted { $0.name < $1.name }
        let choices: [(spec: ServiceSpec, login: ServiceLogin)] = try await specs.concurrentMap { spec in
            let previous: ServiceSpec? = replaced.contains { $0.name == spec.name } ? nil : deployed[spec.name]
            let isNew: Bool = previous?.taskTemplate.containerSpec?.image != spec.taskTemplate.containerSpec?.image
            let known: ServiceLogin.Need = needs.map { $0[spec.name] ?? .none } ?? (isNew ? .possible : .none)
            let need: ServiceLogin.Need = touched.contains(spec.name) ? known : .none
            return (spec, await ServiceLogin.choose(for: spec, over: previous, need, invocation))
        }
        if needs != nil { try ServiceLogin.requireAccess(choices, isHosted: invocation.hosted != nil) }
        for line in ServiceLogin.notices(choices, isPlan: StackPreflight.isPlan(invocation)) {
            invocation.console.complain(line)
        }
        return Dictionary(choices.compactMap { spec, login in login.header.map { (spec.name, $0) } }) { $1 }
    }
}
