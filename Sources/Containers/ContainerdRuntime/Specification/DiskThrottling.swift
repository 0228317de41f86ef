import FoundationEssentials
import Ports

/// `--device-read-bps` and its relatives, as runc takes them.
extension OCISpecification.BlockIO {
    struct Throttle: Codable, Sendable, Equatable {
        var major: Int64
        var minor: Int64
        var rate: UInt64
    }

    /// Nil if the container has neither a weight nor a limit.
    init?(of host: HostSettings) {
        let limits = host.diskLimits ?? []
        guard host.blockWeight != nil || !limits.isEmpty else { return nil }
        func throttles(_ kind: DiskLimit.Kind) -> [Throttle]? {
            let found = limits.filter { $0.kind == kind }
            return found.isEmpty ? nil : found.map { Throttle(major: $0.major, minor: $0.minor, rate: $0.rate) }
        }
        self.init(
            weight: host.blockWeight.map { UInt16(clamping: $0) }, throttleReadBpsDevice: throttles(.readBytes),
            throttleWriteBpsDevice: throttles(.writtenBytes), throttleReadIOPSDevice: throttles(.reads),
            throttleWriteIOPSDevice: throttles(.writes))
    }
}

extension DiskLimit {
    /// The limit with the numbers of its device; nil unless that is a whole disk, because the kernel limits no other.
    var resolved: DiskLimit? {
        var host = HostSettings()
        host.devices = [DeviceMapping(hostPath: path, containerPath: path, access: "r")]
        guard let device = try? GatheredDevices(host, isPrivileged: false).nodes.first, device.path == path,
            device.type == "b",
            !FileManager.default.fileExists(atPath: "/sys/dev/block/\(device.major):\(device.minor)/partition")
        else { return nil }
        var limit = self
        (limit.major, limit.minor) = (device.major, device.minor)
        return limit
    }
}
