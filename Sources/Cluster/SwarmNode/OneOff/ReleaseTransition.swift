import Orchestration
import Store
import SwarmCore
import SwarmModel

/// Decides whether the spec that a request stores has to wait for its release command.
struct ReleaseTransition {
    /// It is nil for a new service.
    let old: Service?
    let store: ObjectStore
    let time: Timestamp

    func check(_ spec: ServiceSpec) throws(SwarmError) {
        // A leader of release 0.5 would skip the command, and such a node would wait for a client to attach to it.
        guard spec.hasReleaseCommand, !store.hasUpgradedNodes else { return }
        do { try store.requireUpgradedNodes() } catch {
            throw SwarmError(error.code, "\(ServiceSpec.releaseCommandLabel) cannot be used: \(error.message)")
        }
    }

    /// `isSkipped` is true for a rollback.
    func apply(to service: inout Service, isSkipped: Bool) {
        forgetUnreleasedVersion(in: &service)
        guard service.spec.hasReleaseCommand, !isSkipped, !isReleased(service.spec.taskTemplate) else {
            return service.pendingRelease = nil
        }
        if !continuesRun(service.spec) { service.pendingRelease = PendingRelease() }
        service.describeRelease(at: time)
    }

    /// A version whose command has not succeeded is nothing to roll back to, or to run beside a canary.
    private func forgetUnreleasedVersion(in service: inout Service) {
        guard let old, old.pendingRelease != nil,
            service.previousSpec?.taskTemplate.isSameRelease(as: old.spec.taskTemplate) == true
        else { return }
        let stable: ServiceSpec? = old.stableSpec.flatMap { $0.hasSameTasks(as: service.spec) ? nil : $0 }
        service.previousSpec = stable
        service.previousRegistryAuth = stable == nil ? nil : old.previousRegistryAuth
        if service.canary.take() != nil { service.updateStatus = nil }
    }

    /// A return to a version that still has tasks is a rollback, in whichever form the client sends it.
    private func isReleased(_ template: TaskSpec) -> Bool {
        guard let old else { return false }
        let known: [ServiceSpec?] = [old.pendingRelease == nil ? old.spec : nil, old.stableSpec]
        return known.contains { $0?.taskTemplate.isSameRelease(as: template) == true }
            || store.containsTask(ofService: old.id) {
                $0.desiredState <= .running && !$0.status.state.isTerminal && $0.spec.isSameRelease(as: template)
            }
    }

    private func continuesRun(_ spec: ServiceSpec) -> Bool {
        guard let old, old.pendingRelease != nil else { return false }
        return old.spec.taskTemplate.isSameRelease(as: spec.taskTemplate)
            && old.spec.options.releaseCommand == spec.options.releaseCommand
    }
}
