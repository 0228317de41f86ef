package import Store
package import SwarmCore
package import SwarmModel

/// Holds a limited caller's stacks to their ``PoolShare`` of the room for secrets and configs.
package struct FileShareCheck {
    private let store: ObjectStore
    private let principal: Principal

    package init(store: ObjectStore, principal: Principal) { (self.store, self.principal) = (store, principal) }

    package func check(_ actions: [StoreAction]) throws(SwarmError) {
        guard let stacks = principal.stacks else { return }
        var after: SwarmUsage = store.usage
        var subject: String?
        for action in actions {
            switch action {
            case .create(.secret(let secret)), .update(.secret(let secret)):
                subject = "secret \(secret.spec.name)"
                after.replaceFile(store.object(.secret, secret.id), with: .secret(secret))
            case .create(.config(let config)), .update(.config(let config)):
                subject = "config \(config.spec.name)"
                after.replaceFile(store.object(.config, config.id), with: .config(config))
            default: continue
            }
        }
        guard let subject else { return }
        let check = AdmissionCheck(store: store, principal: principal)
        var verdict = Verdict(subject: subject)
        verdict.refusals = stacks.compactMap { check.pools(of: $0)?.violation(ofFiles: after) }
        if let error = verdict.error { throw error }
    }
}
