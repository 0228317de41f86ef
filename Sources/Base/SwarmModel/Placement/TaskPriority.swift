/// The rules of `placement.priority` that need nothing but a spec.
package enum TaskPriority {
    package static let range: ClosedRange<Int> = -100...100
    package static let label: String = ServiceOptionTable.prefix + "placement.priority"

    /// What a new priority does not do.
    package static func warnings(of spec: ServiceSpec, was old: ServiceSpec?) -> [String] {
        let (options, template): (ServiceOptions, TaskSpec) = (spec.options, spec.taskTemplate)
        guard options.placementPriority != 0, spec.labels?[label] != old?.labels?[label], !spec.isOneOff else {
            return []
        }
        guard SwarmTask(id: "", spec: template, serviceLabels: spec.labels).reservesRoom else {
            return [
                "service \(spec.name) reserves nothing, so it neither preempts nor is preempted: reserve CPU or memory"
            ]
        }
        guard options.placementPriority < 0, let reason = protection(template, options, isJob: spec.isJob) else {
            return []
        }
        return ["the tasks of service \(spec.name) are never preempted, because \(reason)"]
    }

    /// Why a negative priority does not let such tasks be preempted; nil if it does.
    package static func protection(_ template: TaskSpec, _ options: ServiceOptions, isJob: Bool) -> String? {
        if options.runOf != nil { return "they run a one-off command" }
        if options.placementSticky { return "their slots are sticky" }
        if options.hasPrimaryProbe { return "one of them is a primary" }
        let mounts: [Mount] = isJob ? [] : template.containerSpec?.mounts ?? []
        return mounts.contains { $0.isLocalVolume && $0.readOnly != true } ? "they write to a volume" : nil
    }
}

extension SwarmTask {
    package var priority: Int { serviceLabels?[TaskPriority.label] == nil ? 0 : options.placementPriority }

    /// Whether a preemption stops it, or has stopped it. A task that has ended by itself meanwhile keeps its result.
    package var isPreempted: Bool { preemptor != nil && ![.complete, .failed, .rejected].contains(status.state) }

    package var reservesRoom: Bool {
        let reserved: Resources? = bookedResources
        return reserved?.nanoCPUs ?? 0 > 0 || reserved?.memoryBytes ?? 0 > 0 || reservesDevices
    }

    package var reservesDevices: Bool {
        spec.resources?.reservations?.genericResources?.isEmpty == false || !deviceClaims.isEmpty
    }
}
