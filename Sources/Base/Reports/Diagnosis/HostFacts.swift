package import SwarmCore

/// The state of a machine, as `HostInspection` reads it.
package struct HostFacts: Sendable {
    package enum ModuleState: Sendable {
        /// Loaded, built in or loadable.
        case available
        /// `modprobe` is configured to run another command instead of loading it.
        case disabled
        case missing
        /// The machine has neither a module directory nor a kernel configuration to tell by.
        case unknown
    }

    /// The file system that holds a directory.
    package struct Disk: Sendable {
        package var path: String
        package var type: String
        package var isReadOnly = false
        package var freeBytes: UInt64
        package var totalBytes: UInt64
        /// Nil if the file system has no fixed number of inodes.
        package var freeInodes: UInt64?

        package init(path: String, type: String, freeBytes: UInt64, totalBytes: UInt64) {
            (self.path, self.type, self.freeBytes, self.totalBytes) = (path, type, freeBytes, totalBytes)
        }
    }

    /// A route or an address, with its network interface.
    package struct InterfaceSubnet: Sendable, Equatable {
        package var interface: String
        package var subnet: IPv4Subnet

        package init(_ interface: String, _ subnet: IPv4Subnet) { (self.interface, self.subnet) = (interface, subnet) }
    }

    /// The kernel modules that swarmd loads.
    package static let requiredModules = [
        "bridge", "br_netfilter", "veth", "vxlan", "nf_tables", "nf_conntrack", "nf_conntrack_netlink", "nf_nat",
        "overlay",
    ]
    /// The programs that swarmd needs to run its own containerd.
    package static let requiredPrograms = ["containerd", "containerd-shim-runc-v2", "runc"]

    package var hostname = ""
    package var isRoot = true
    package var kernelRelease = ""
    package var modules: [String: ModuleState] = [:]
    package var hasModprobe = true
    /// Nil if no cgroup file system is mounted.
    package var cgroupControllers: Set<String>?
    package var isInUserNamespace = false
    package var isOutOfInotifyInstances = false
    package var missingPrograms: [String] = []
    /// The hard limit, to which swarmd raises its soft limit.
    package var descriptorLimit = 0
    package var openDescriptors = 0
    package var trackedConnections: (count: Int, limit: Int)?
    package var firewalls: [Firewall] = []
    /// The tables that filter only IPv6.
    package var ipv6Firewalls: [Firewall] = []
    package var ipv6Addresses: [(interface: String, address: IPv6Address)] = []
    /// Why some firewall rules could not be read.
    package var firewallErrors: [String] = []
    /// Sockets of other processes on the ports that the daemon needs.
    package var portHolders: [PortHolder] = []
    package var routes: [InterfaceSubnet] = []
    package var addresses: [InterfaceSubnet] = []
    package var now = Timestamp.zero
    package var isClockSynchronized = true
    /// The modification time of the running program.
    package var programDate: Timestamp?
    package var dataDisk: Disk?
    package var runDisk: Disk?

    package init() {}
}

/// A TCP or UDP port of the host.
package struct HostPort: Sendable, Hashable, Comparable, CustomStringConvertible {
    package var number: UInt16
    /// `tcp` or `udp`.
    package var transport: String

    package init(_ number: UInt16, _ transport: String) { (self.number, self.transport) = (number, transport) }

    package var description: String { "\(number)/\(transport)" }

    package static func < (left: HostPort, right: HostPort) -> Bool {
        (left.number, left.transport) < (right.number, right.transport)
    }
}

/// A socket that is bound to a port.
package struct PortHolder: Sendable {
    package var port: HostPort
    /// `nginx (pid 812)`; nil for a socket of the kernel or of a process that is not visible.
    package var process: String?

    package init(port: HostPort, process: String?) { (self.port, self.process) = (port, process) }
}
