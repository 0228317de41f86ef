/// The rules of `placement.priority` that need nothing but a spec.
package enum TaskPriority {
    package static let range: ClosedRange<Int> = -100...100
    package static let label: String = ServiceOptionTable.prefix + "placement.priority"
    /// A task whose drain and stop can take longer is a preemption's last choice.
    package static let longestStop: Duration = .seconds(600)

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
        if options.placementSticky { return "their slots are sticky" }
        if options.hasPrimaryProbe { return "one of them is a primary" }
        return !isJob && writesToVolume(template) ? "they write to a volume" : nil
    }

    package static func writesToVolume(_ template: TaskSpec) -> Bool {
        template.containerSpec?.mounts?.contains { $0.isLocalVolume && $0.readOnly != true } == true
    }
}

extension SwarmTask {
    /// By its own label. `ObjectStore.priority(of:)` knows that of a sidecar too.
    package var ownPriority: Int { serviceLabels?[TaskPriority.label] == nil ? 0 : options.placementPriority }

    /// Whether its own settings can keep a preemption waiting for long.
    package var stopsSlowly: Bool {
        longestStop - (sharedNetworks.isEmpty ? .zero : DrainSettings.leaderTimeout) > TaskPriority.longestStop
    }

    /// Whether a preemption stops it, or has stopped it. A task that has ended by itself meanwhile keeps its result.
    package var isPreempted: Bool { preemptor != nil && ![.complete, .failed, .rejected].contains(status.state) }

    package var reservesRoom: Bool {
        let reserved: Resources? = bookedResources
        return reserved?.nanoCPUs ?? 0 > 0 || reserved?.memoryBytes ?? 0 > 0 || reservesDevices
    }

    package func reservesMore(than other: SwarmTask) -> Bool {
        let (own, others): (Resources, Resources) = (
            bookedResources ?? Resources(), other.bookedResources ?? Resources()
        )
        let counts: [String: Int64] = others.genericCounts
        return own.nanoCPUs ?? 0 > others.nanoCPUs ?? 0 || own.memoryBytes ?? 0 > others.memoryBytes ?? 0
            || own.genericCounts.contains { $0.value > counts[$0.key] ?? 0 }
            || !deviceClaims.isEmpty && deviceClaims != other.deviceClaims
    }

    package var reservesDevices: Bool {
        spec.resources?.reservations?.genericResources?.isEmpty == false || !deviceClaims.isEmpty
    }
}
