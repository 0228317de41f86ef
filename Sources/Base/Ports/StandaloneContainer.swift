package import SwarmCore
package import SwarmModel

/// What a container that is no task is asked to be, beyond its process: who restarts it, what it is connected to and
/// what becomes of it when it ends.
///
/// Kept with the container's record on disk, so that it outlives swarmd and reboots as Docker's does.
package struct StandaloneContainer: Sendable, Equatable, Codable {
    /// As asked for: `default`, `bridge`, `host`, `none`, `container:<id>` or a network's name.
    package var networkMode = "default"
    /// The networks it joins, in order: the first gives it `eth0`.
    package var endpoints: [StandaloneEndpoint] = []
    package var ports: [PortBinding] = []
    /// `80/tcp`; those of the image included.
    package var exposedPorts: [String] = []
    package var restart = RestartRule()
    /// Removed, with its anonymous volumes, as soon as it has ended.
    package var removesItself = false
    package var attachesStdin = false
    package var attachesStdout = false
    package var attachesStderr = false
    /// Standard input ends with the first client that was attached to it.
    package var closesStdinWithClient = false
    package var isPrivileged = false
    /// For a build: the egress list of its stack.
    package var egressCeiling: String?
    /// False if it was granted a cloud's metadata service. Nil if it has kept that access from an earlier release.
    package var closesMetadata: Bool?
    /// Seconds; nil leaves it to the daemon (10).
    package var stopTimeout: Int?
    package var domainname = ""
    /// `--volume` as asked for, to be shown.
    package var binds: [String] = []
    /// `--mount` as asked for, to be shown.
    package var mounts: [Mount]?
    /// The places of `--volume` without a source and of the image's volumes, to be shown.
    package var volumes: [String]?
    /// How often it was started anew by itself.
    package var restartCount = 0
    /// A user stopped it: nobody but a user starts it again.
    package var isStoppedByHand = false
    /// Why the last start failed; empty when it did not.
    package var startFailure = ""
    /// Nil in records of daemons that did not know it.
    package var host: HostSettings?
    /// Made with `--network none`, and disconnected from that since. Nil in older records.
    package var hasLeftNone: Bool?

    /// Whether it is on the predefined network `none`, beside which there can be no other.
    package var isOnNone: Bool { networkMode == "none" && hasLeftNone != true }

    package init() {}
}

/// What a container sees nothing of, and what it cannot write, unless it is privileged: Docker's lists.
package enum GuardedPaths {
    package static let masked = [
        "/proc/asound", "/proc/acpi", "/proc/kcore", "/proc/keys", "/proc/latency_stats", "/proc/timer_list",
        "/proc/timer_stats", "/proc/sched_debug", "/proc/scsi", "/sys/firmware", "/proc/interrupts",
        "/sys/devices/virtual/powercap",
    ]
    package static let readonly = ["/proc/bus", "/proc/fs", "/proc/irq", "/proc/sys", "/proc/sysrq-trigger"]
}

/// When swarmd starts an ended container again.
package struct RestartRule: Sendable, Equatable, Codable {
    package enum Name: String, Sendable, Codable, CaseIterable {
        case no, always
        case onFailure = "on-failure"
        case unlessStopped = "unless-stopped"
    }
    package var name = Name.no
    /// Of `on-failure`: how often in a row; 0 is without limit.
    package var maximumRetries = 0

    package init(_ name: Name = .no, maximumRetries: Int = 0) {
        (self.name, self.maximumRetries) = (name, maximumRetries)
    }
}

/// One network that a standalone container joins.
package struct StandaloneEndpoint: Sendable, Equatable, Codable {
    /// A local network's 64 hexadecimal digits or an overlay's identifier.
    package var networkID: String
    package var networkName: String
    /// Whether managers give the address: the network is the swarm's.
    package var isOverlay: Bool
    package var aliases: [String] = []
    /// For the network's driver: ours take none, and only show them.
    package var driverOptions: [String: String]?
    /// `--ip`: the address that it must have.
    package var wantedAddress: IPv4Address?
    /// `--ip6`: the IPv6 address that it must have.
    package var wantedIPv6Address: IPv6Address?
    /// `--link-local-ip` as asked for, to be shown. Nil in older records.
    package var linkLocalAddresses: [String]?
    /// `name:alias`, as asked for: names of others that only this container uses. Nil in older records.
    package var links: [String]?
    /// `--mac-address`; nil is made of the address.
    package var wantedMAC: MACAddress?
    /// While it runs: its address, with the subnet's length.
    package var address: IPv4Subnet?
    /// While it runs on a dual-stack network: its IPv6 address, with the prefix length.
    package var ipv6Address: IPv6Subnet?
    /// While it runs.
    package var mac: MACAddress? { address.map { wantedMAC ?? MACAddress(derivedFrom: $0.address) } }
    /// While it runs on one of the swarm's networks: the managers' record of that.
    package var attachmentID: String?
    /// The network has no way out.
    package var isInternal = false

    package init(networkID: String, networkName: String, isOverlay: Bool) {
        (self.networkID, self.networkName, self.isOverlay) = (networkID, networkName, isOverlay)
    }
}

/// `--publish`: a port of this node that leads to a port of the container.
package struct PortBinding: Sendable, Equatable, Codable {
    /// `tcp`, `udp` or `sctp`.
    package var transport: String
    package var containerPort: UInt16
    /// Empty is every address of this node.
    package var hostAddress: String
    /// As asked for; 0 has swarmd choose one at each start.
    package var hostPort: UInt16
    /// While it runs: the port that it has.
    package var assignedPort: UInt16?
    /// While it runs: where its network has such ports when a user does not say where.
    package var networkAddress: String?
    /// The address at which it is open; empty is every address of this node.
    package var openAddress: String { hostAddress.isEmpty ? networkAddress ?? "" : hostAddress }

    package init(transport: String, containerPort: UInt16, hostAddress: String = "", hostPort: UInt16 = 0) {
        (self.transport, self.containerPort) = (transport, containerPort)
        (self.hostAddress, self.hostPort) = (hostAddress, hostPort)
    }
}

/// A network of this node alone, as `docker network create -d bridge` makes it, or a configuration for such networks.
package struct LocalNetwork: Sendable, Equatable, Codable {
    /// No subnet: of a network that is still to get one, and of a configuration that leaves it to its networks.
    package static let noSubnet = IPv4Subnet(noAddress, prefixLength: 0)
    /// No gateway: it will be the first address of the subnet.
    package static let noAddress = IPv4Address(0)

    /// 64 hexadecimal digits.
    package var id: String
    package var name: String
    package var subnet: IPv4Subnet
    package var gateway: IPv4Address
    package var isInternal = false
    package var isAttachable = false
    package var labels: [String: String] = [:]
    package var options: [String: String] = [:]
    package var createdAt: Timestamp
    /// `--ip-range`: where containers get their addresses; nil is the whole subnet.
    package var range: IPv4Subnet?
    /// `--aux-address`: what others have on that network, by name; no container gets it.
    package var reserved: [String: IPv4Address]?
    /// `--ipam-opt`, nil when the client sent none: only shown.
    package var addressingOptions: [String: String]?
    /// `bridge` or `macvlan`, and `null` for a configuration, as Docker has it. Nil in older records: `bridge`.
    package var driver: String?
    /// `--config-from`: the name of the configuration that it was made from.
    package var configuration: String?
    /// Whether this node chose its subnet: as in Docker, containers cannot ask for addresses there. Nil in old records.
    package var hasChosenSubnet: Bool?
    /// Nil unless the network is dual-stack.
    package var ipv6Subnet: IPv6Subnet?
    package var ipv6Mapping: IPv6Mapping? { ipv6Subnet.map { IPv6Mapping(ipv4: subnet, ipv6: $0) } }

    package init(id: String, name: String, subnet: IPv4Subnet, gateway: IPv4Address, createdAt: Timestamp) {
        (self.id, self.name, self.subnet) = (id, name, subnet)
        (self.gateway, self.createdAt) = (gateway, createdAt)
    }

    /// `--config-only`: nobody joins it, other networks are made from it.
    package var isConfiguration: Bool { driver == "null" }
    package var hasSubnet: Bool { subnet.prefixLength > 0 }

    /// Takes over what a configuration says; what it does not say stays open.
    package mutating func configure(from source: LocalNetwork) {
        (subnet, gateway, range, reserved) = (source.subnet, source.gateway, source.range, source.reserved)
        (options, labels, addressingOptions) = (source.options, source.labels, source.addressingOptions)
        configuration = source.name
    }

    /// The subnet's first address is the gateway unless a user has named another one.
    package mutating func settleGateway() {
        if gateway == Self.noAddress { gateway = subnet.network.advanced(by: 1) }
    }

    /// Docker's option for the address at which ports are open that are published without one; nil is all.
    package var portAddress: String? { options["com.docker.network.bridge.host_binding_ipv4"] }

    /// In bytes, as asked for with Docker's option: at least what every host of IPv4 takes.
    package static func packetSize(_ options: [String: String]) -> Int? {
        options["com.docker.network.driver.mtu"].flatMap { Int($0) }.map { min(max($0, 576), 65_535) }
    }
}

/// A path at which a container differs from its image.
package struct PathChange: Sendable, Equatable {
    /// Docker's numbers.
    package enum Kind: Int64, Sendable { case modified = 0, added, deleted }

    package var path: String
    package var kind: Kind

    package init(path: String, kind: Kind) { (self.path, self.kind) = (path, kind) }
}

/// What `docker cp` must know of a place in a container.
package struct PathStatus: Sendable, Equatable {
    package enum Kind: Sendable { case file, directory, symbolicLink, other }
    package var name: String
    package var size: Int64
    package var kind: Kind
    /// The twelve bits of chmod(2).
    package var permissions: UInt32
    package var modified: Timestamp
    /// Of a symbolic link.
    package var target: String

    package init(
        name: String, size: Int64, kind: Kind, permissions: UInt32, modified: Timestamp, target: String
    ) {
        (self.name, self.size, self.kind) = (name, size, kind)
        (self.permissions, self.modified, self.target) = (permissions, modified, target)
    }
}
