import SwarmCore

/// What a task knows of one of its sidecars.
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
    /// Unless this is set, the task neither starts nor serves without the sidecar.
    package var isIndependent: Bool?

    package init(_ sidecar: Service) {
        let template: TaskSpec = sidecar.spec.taskTemplate
        (serviceID, name) = (sidecar.id, sidecar.spec.name)
        isIndependent = sidecar.spec.options.sidecarIndependent ? true : nil
        if !sidecar.spec.isStoppedSidecar {
            (room, constraints) = (template.resources?.reservations, template.placement?.constraints)
        }
        let grace: Int64 = template.containerSpec?.effectiveStopGracePeriod.wholeNanoseconds ?? 0
        stopTime = grace.saturatingSubtract(sidecar.spec.options.drainPreStop == nil ? 0 : -max(grace, 0))
        writesStorage = !sidecar.spec.writableStorage.isEmpty
        hasLocalVolume = template.containerSpec?.mounts?.contains(where: \.isLocalVolume) == true
    }

    enum CodingKeys: String, CodingKey {
        case serviceID = "ServiceID", name = "Name", room = "Room", constraints = "Constraints"
        case hasFailed = "Failed", isIndependent = "Independent"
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

    /// The sidecars without which the task neither starts nor serves.
    package var neededSidecars: [SidecarNeed] { sidecars?.filter { $0.isIndependent != true } ?? [] }

    package func needsSidecar(_ service: ObjectID?) -> Bool { neededSidecars.contains { $0.serviceID == service } }
}
