import SwarmModel

/// What becomes of the jobs that services depend on, such as migrations, in a rollback and in the next deployment.
package struct AwaitedJobs: Sendable {
    /// These are neither changed nor awaited.
    private(set) var skipped: Set<String> = []
    /// These run again, although the rollback has left them as the files have them.
    private(set) var repeated: Set<String> = []

    package init() {}

    /// `restored` is the stack's newest revision, if a rollback has made it.
    package init(of specs: StackSpecs, over state: StackState, isRollback: Bool, after restored: Revision?) {
        let needs = Dictionary(grouping: specs.services.flatMap(\.dependencies), by: \.service)
        for job in specs.services where !job.spec.isScheduledJob {
            guard needs[job.key]?.contains(where: { job.spec.isJob || $0.condition == .completed }) == true else {
                continue
            }
            func differs(from others: [Service]?) -> Bool? {
                guard let old = others?.first(where: { $0.spec.name == job.spec.name })?.spec else { return nil }
                let new: ServiceSpec = job.spec.reconciled(with: old, networks: state.networks)
                return !old.differences(to: new, networks: state.networks).isEmpty
            }
            let differences: [Bool?] = [differs(from: restored?.state.services), differs(from: state.services)]
            if isRollback || differences == [false, true] { skipped.insert(job.spec.name) }
            if !isRollback, differences == [true, false] { repeated.insert(job.spec.name) }
        }
    }
}

extension StackPlan {
    /// For a rollback: removes the jobs that it leaves alone and that have failed, so that they are not tried again.
    package mutating func removeFailedJobs(of specs: StackSpecs, _ progress: [String: ServiceProgress]) {
        for name in specs.services.map(\.spec.name) where services[name] == nil {
            guard let job = progress[name], !job.isCompleted, job.complaint != nil,
                job.tasks.contains(where: { $0.status.state == .failed || $0.status.state == .rejected })
            else { continue }
            changes.insert(Change(kind: .service, name: name, action: .remove), at: 0)
        }
    }
}
