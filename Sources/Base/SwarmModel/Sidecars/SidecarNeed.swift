import SwarmCore

/// What a task knows of a sidecar without which it neither starts nor serves.
package struct SidecarNeed: Sendable, Hashable, Codable {
    package var serviceID: ObjectID
    package var name: String
    /// The room that the task holds for the sidecar. It cannot grow once the task has a node.
    package var room: Resources?
    package var constraints: [String]?
    /// In nanoseconds, with the pre-stop command.
    package var stopTime: Int64
    package var writesStorage: Bool
    package var hasLocalVolume: Bool
    /// For a job's task that has not started: the sidecar has failed, and is not restarted.
    package var hasFailed: Bool?

    package init(_ sidecar: Service) {
        let template: TaskSpec = sidecar.spec.taskTemplate
        (serviceID, name) = (sidecar.id, sidecar.spec.name)
        (room, constraints) = (template.resources?.reservations, template.placement?.constraints)
        let grace: Int64 = template.containerSpec?.effectiveStopGracePeriod.wholeNanoseconds ?? 0
        stopTime = grace.saturatingSubtract(sidecar.spec.options.drainPreStop == nil ? 0 : -max(grace, 0))
        writesStorage = !sidecar.spec.writableStorage.isEmpty
        hasLocalVolume = template.containerSpec?.mounts?.contains(where: \.isLocalVolume) == true
    }

    enum CodingKeys: String, CodingKey {
        case serviceID = "ServiceID", name = "Name", room = "Room", constraints = "Constraints"
        case hasFailed = "Failed"
        case stopTime = "StopTime", writesStorage = "WritesStorage", hasLocalVolume = "HasLocalVolume"
    }
}

extension SwarmTask {
    /// What the task holds on its node. A partner holds its sidecars' room, so one decision places or frees both.
    package var bookedResources: Resources? {
        guard sidecars != nil || partnerRoom != nil else { return spec.resources?.reservations }
        var total: Resources = spec.reservedResources
        for key in [\Resources.nanoCPUs, \Resources.memoryBytes] {
            let own: Int64 = max(0, (total[keyPath: key] ?? 0).saturatingSubtract(partnerRoom?[keyPath: key] ?? 0))
            total[keyPath: key] = (sidecars ?? []).reduce(own) {
                $0.saturatingSubtract(-max(0, $1.room?[keyPath: key] ?? 0))
            }
        }
        return total
    }

    /// Whether the task has a node and a network namespace of its own, and is not on its way to its end.
    package var takesSidecars: Bool {
        desiredState <= .complete && status.state >= .assigned && !status.state.isTerminal && !status.isWithdrawn
            && (status.err == nil || status.reason != .stoppingSidecars)
            && SidecarRules.hasOwnNamespace(spec.networks ?? [])
    }

    package func needsSidecar(_ service: ObjectID?) -> Bool { sidecars?.contains { $0.serviceID == service } == true }
}
