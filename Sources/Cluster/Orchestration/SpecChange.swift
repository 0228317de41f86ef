import Admission
package import SwarmCore
package import SwarmModel

extension Service {
    /// Brings the revisions, the protections' sources and the end of injected faults up to date with a new spec.
    ///
    /// `old` is the service before, and nil for a new one. `revision` is the target of `rollback --to`.
    package mutating func recordChange(
        after old: Service?, by author: String? = nil, at time: Timestamp, isRollback: Bool = false,
        revision: Int? = nil, sources: ProtectionSources? = nil
    ) {
        recordProtections(after: old, stated: sources ?? [:], isRollback: isRollback)
        let (faults, former): ([String: String], [String: String]) = (spec.faultLabels, old?.spec.faultLabels ?? [:])
        if faults.isEmpty {
            faultExpiry = nil
        } else if isRollback {
            // A rollback never starts a fault.
            if faults != former { faultExpiry = time }
        } else if faults.contains(where: { former[$0.key] != $0.value }) {
            faultExpiry = time + spec.options.faultFor
        }
        guard let old else { return creator = author }
        if !old.spec.hasSameTasks(as: spec) { isRotationUpdate = nil }
        // A damaged log must not stop a deployment. The history then starts again.
        revisionLog = try? RevisionLog.recording(
            self, after: old, by: author, isRollback: isRollback, target: revision, at: time)
    }

    /// Returns to the previous specification after a failure, which also takes all traffic from a canary.
    mutating func rollBackAutomatically(
        _ reason: StatusReason, _ message: String, cause: String? = nil, at time: Timestamp
    ) {
        guard let previous = previousSpec else { return }
        let old: Service = self
        // The failed version is nothing to go back to.
        (spec, previousSpec, canary) = (previous, nil, nil)
        pendingRelease = nil
        // The previous spec runs the same tasks, so the policy that differs is not what has failed.
        if previous.hasSameTasks(as: old.spec) { spec.labels = old.spec.labels }
        spec.keepAutoscaledCount(of: old.spec)
        let lost: [String] = old.spec.options.protections(missingIn: spec.options)
        let notice: String = lost.isEmpty ? "" : "; that also ends \(lost.joined(separator: ", ")), set by that update"
        (registryAuth, previousRegistryAuth) = (previousRegistryAuth ?? registryAuth, nil)
        updateStatus = UpdateStatus(state: "rollback_started", startedAt: time)
        updateStatus?.setMessage(message + notice, reason)
        updateStatus?.cause = lost.isEmpty ? cause : (cause ?? message) + notice
        recordChange(after: old, at: time, isRollback: true)
    }

    /// The service as it would be with another version of its containers. It is for creating tasks, not for storing.
    func withVersion(_ template: TaskSpec, labels: [String: String]?, registryAuth: String?) -> Service {
        var service: Service = self
        (service.spec.taskTemplate, service.registryAuth) = (template, registryAuth)
        var merged: [String: String] = spec.labels ?? [:]
        for row in ServiceOptionTable.rows where row.replacesTasks || row.scope == .version {
            merged[row.label] = labels?[row.label]
        }
        service.spec.labels = merged
        return service
    }

    /// The same with a task's version, which includes the ports on which it gets traffic.
    func withVersion(of task: SwarmTask) -> Service {
        var service: Service = withVersion(task.spec, labels: task.serviceLabels, registryAuth: task.registryAuth)
        service.spec.takeTargets(of: task.endpoint?.spec)
        // A later update may have corrected the edge's port, which leaves the task's labels as they were.
        let routed: ServiceSpec = service.spec.withEdgePorts(in: task.serviceLabels)
        if RouteLabels.ports(of: routed) == task.edgePorts { service.spec = routed }
        return service
    }

    /// The service whose tasks fill the slots: the stable version during a release command or a canary's steps.
    var forSlots: Service {
        guard let stable = stableSpec else { return self }
        var service: Service = withVersion(
            stable.taskTemplate, labels: stable.labels, registryAuth: previousRegistryAuth ?? registryAuth)
        service.spec = service.spec.withEdgePorts(in: stable.labels)
        service.spec.takeTargets(of: stable.endpointSpec)
        if pendingRelease != nil {
            // The count that came with the new version must not stop an old task either.
            var counted: ServiceSpec = stable
            counted.keepAutoscaledCount(of: spec)
            service.spec.mode = counted.mode
        }
        return service
    }
}

extension ServiceSpec {
    fileprivate mutating func takeTargets(of version: EndpointSpec?) {
        if let version, let endpointSpec, version.differsOnlyInTargets(from: endpointSpec) {
            self.endpointSpec = version
        }
    }

    fileprivate func withEdgePorts(in version: [String: String]?) -> ServiceSpec {
        var spec: ServiceSpec = self
        for (key, port) in version ?? [:] where RouteLabels.isPort(key) && labels?[key] != nil {
            spec.labels?[key] = port
        }
        return spec
    }

    fileprivate var faultLabels: [String: String] {
        (labels ?? [:]).filter { $0.key.hasPrefix(ServiceOptionTable.prefix + "fault.") }
    }
}
