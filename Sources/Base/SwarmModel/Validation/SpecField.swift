package import SwarmCore

/// The part of a service's specification that failed validation. It is the `underlying` error of the rejection.
package enum SpecField: Error, Sendable {
    case name, replicas, resources, restartPolicy, restartCondition, stopGracePeriod, healthcheck
    case updateConfig, updateFailureAction, updateOrder, rollbackConfig, rollbackFailureAction, rollbackOrder
    case endpointMode, ports, mounts, mountType, secrets, configs
}

extension SwarmError {
    /// Set only in the process that ran the validation.
    package var invalidField: SpecField? { underlying as? SpecField }

    /// This rejection, attributed to a field.
    func at(_ field: SpecField?) -> SwarmError {
        var error = self
        error.underlying = field
        return error
    }
}
