import Ports
import SwarmCore
import SwarmModel

extension HostSettings {
    /// The settings that a task's `container.*` and `api.*` options ask for; nil if they all have their defaults.
    init?(_ task: SwarmTask) throws(SwarmError) {
        self.init()
        let options = task.options
        apiGrant = try APIGrant(service: task.serviceName ?? "", options)
        runtime = options.containerRuntime
        if options.containerPrivileged { isPrivileged = true }
        if options.containerShmSize != Self.sharedMemoryBytesDefault { sharedMemoryBytes = options.containerShmSize }
        devices = options.containerDevices.map {
            DeviceMapping(hostPath: $0.hostPath, containerPath: $0.containerPath, access: $0.access)
        }
        if task.devices != nil || !task.deviceClaims.isEmpty {
            (deviceClaims, reservedDevices) = (task.deviceClaims, task.devices ?? [])
        }
        if self == HostSettings() { return nil }
    }
}
