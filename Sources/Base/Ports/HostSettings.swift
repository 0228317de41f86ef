package import SwarmCore
package import SwarmModel

/// What a standalone container has in common with this machine or with another container, and its share of the
/// machine beyond the limits that tasks know, too.
///
/// Records of containers have it: a member that comes later must be optional, or older records cannot be read.
package struct HostSettings: Sendable, Equatable, Codable {
    /// Whose processes it sees: `host`, `container:<id>`; empty or `private` is its own alone.
    package var pidMode = ""
    /// Whose shared memory it has: also `shareable`, its own that others may join, and `none`, without `/dev/shm`.
    package var ipcMode = ""
    /// Whose host name it has: `host`, or its own.
    package var utsMode = ""
    /// The size of `/dev/shm`; 0 is Docker's 64 MiB.
    package var sharedMemoryBytes: Int64 = 0
    /// Its weight beside others when processors are short; 0 is everybody's.
    package var cpuShares: Int64 = 0
    /// The processors and the memory nodes that it may use, such as `0-2,4`; empty is all.
    package var processors = ""
    package var memoryNodes = ""
    /// Memory and swap together; 0 is twice the memory, -1 without limit.
    package var swapBytes: Int64 = 0
    package var devices: [DeviceMapping] = []
    /// `--device-cgroup-rule` as asked for, such as `c 10:200 rwm`.
    package var deviceRules: [String] = []
    /// The CDI devices that it asks for, and a standalone container's requests for them, to be shown.
    package var deviceClaims: [DeviceClaim]?
    package var deviceRequests: [DeviceRequest]?
    /// The CDI devices that the scheduler gave to a task, which gets no others. Nil for a standalone container.
    package var reservedDevices: [String]?
    package var links: [ContainerLink] = []
    /// `--volumes-from` as asked for, to be shown.
    package var volumesFrom: [String] = []
    /// `--tmpfs` and `--security-opt` as asked for, to be shown.
    package var tmpfs: [String: String]?
    package var securityOptions: [String]?
    /// Microseconds that its processors may work in each period, -1 without limit, and those of the period itself; nil
    /// leaves them to the kernel.
    package var cpuQuota: Int64?
    package var cpuPeriod: Int64?
    /// How readily its memory goes to swap: 0 to 100.
    package var swappiness: Int64?
    /// `--oom-kill-disable`: its processes wait for memory instead of being killed.
    package var isKeptWithoutMemory: Bool?
    /// Its weight beside others when disks are busy: 10 to 1000.
    package var blockWeight: Int64?
    package var diskLimits: [DiskLimit]?
    /// Under which control group it is; nil is swarmd's own.
    package var controlGroupParent: String?
    /// `--mac-address` as asked for, to be shown.
    package var wantedMAC: MACAddress?
    /// What it sees nothing of and what it cannot write; nil is ``GuardedPaths``, or nothing for a privileged one.
    package var maskedPaths: [String]?
    package var readonlyPaths: [String]?
    /// `--annotation`, for the runtime.
    package var annotations: [String: String]?
    /// `--cgroupns`: `private` has it see its own control group as the root of all; nil leaves it to this machine.
    package var controlGroupMode: String?
    /// `--volume-driver` as asked for, to be shown.
    package var volumeDriver: String?
    /// `--runtime` as asked for; nil is the node's default.
    package var runtime: String?
    /// Rows and columns of its terminal at the start.
    package var consoleSize: [Int]?
    /// True for a privileged task. A standalone container has ``StandaloneContainer/isPrivileged`` instead.
    package var isPrivileged: Bool?
    /// A task's rights on a mounted API socket; nil gives it the admin's socket.
    package var apiGrant: APIGrant?

    package static let sharedMemoryBytesDefault: Int64 = 64 << 20

    package init() {}

    /// The other container of a mode.
    package static func partner(_ mode: String) -> String? {
        mode.hasPrefix("container:") ? String(mode.dropFirst("container:".count)) : nil
    }
}

/// A device of this machine, or a directory of them, in a container.
package struct DeviceMapping: Sendable, Equatable, Codable {
    package var hostPath: String
    package var containerPath: String
    /// Some of `r`, `w` and `m`.
    package var access: String

    package init(hostPath: String, containerPath: String, access: String) {
        (self.hostPath, self.containerPath, self.access) = (hostPath, containerPath, access)
    }
}

/// The most that a container may read from or write to one disk in a second.
package struct DiskLimit: Sendable, Equatable, Codable {
    package enum Kind: String, Sendable, Codable { case readBytes, writtenBytes, reads, writes }

    package static let countMax = 1024

    package var kind: Kind
    package var path: String
    package var rate: UInt64
    /// The device's numbers, which the runtime looks up when it creates the container.
    package var major: Int64 = 0
    package var minor: Int64 = 0

    package init(_ kind: Kind, path: String, rate: UInt64) { (self.kind, self.path, self.rate) = (kind, path, rate) }
}

/// Another container that one knows by a name of its own.
package struct ContainerLink: Sendable, Equatable, Codable {
    package var containerID: String
    /// As the other was called when the link was made.
    package var containerName: String
    package var alias: String

    package init(containerID: String, containerName: String, alias: String) {
        (self.containerID, self.containerName, self.alias) = (containerID, containerName, alias)
    }

    /// Reads `name:alias`, or `name` alone, which is its own alias; nil for what names nothing.
    package static func parse(_ text: String) -> (name: String, alias: String)? {
        let parts = text.split(separator: ":", maxSplits: 1)
        guard let name = parts.first?.split(separator: "/").last, let alias = parts.last?.split(separator: "/").last
        else { return nil }
        return (String(name), String(alias))
    }
}
