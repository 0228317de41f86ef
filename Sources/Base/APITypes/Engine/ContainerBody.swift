package import SwarmModel

/// The body of `POST /containers/create`. What is nil is left out, which leaves it to the image or the engine.
///
/// In all bodies of Docker's API the properties have the names on the wire, and clients may omit any of them.
package struct ContainerBody: Sendable, Codable {
    package struct Binding: Sendable, Codable {
        package var HostIp: String?
        package var HostPort: String?

        package init(address: String, port: String) { (HostIp, HostPort) = (address, port) }
    }

    package struct RestartRule: Sendable, Codable {
        package var Name: String?
        package var MaximumRetryCount: Int?

        package init(name: String, maximumRetries: Int) { (Name, MaximumRetryCount) = (name, maximumRetries) }
    }

    package struct Log: Sendable, Codable {
        package var driver: String?
        package var options: [String: String]?

        package init(driver: String, options: [String: String]) { (self.driver, self.options) = (driver, options) }

        enum CodingKeys: String, CodingKey { case driver = "Type", options = "Config" }
    }

    /// Unlike a service's `Ulimit`, it is refused if a field is missing.
    package struct Limit: Sendable, Codable {
        package var Name: String
        package var Hard: Int64
        package var Soft: Int64

        package init(_ limit: Ulimit) { (Name, Hard, Soft) = (limit.name, limit.hard, limit.soft) }
    }

    package struct Device: Sendable, Codable {
        package var PathOnHost: String?
        package var PathInContainer: String?
        package var CgroupPermissions: String?

        package init(hostPath: String, containerPath: String, access: String) {
            (PathOnHost, PathInContainer, CgroupPermissions) = (hostPath, containerPath, access)
        }
    }

    /// Bytes or operations per second on one disk.
    package struct DiskRate: Sendable, Codable {
        package var Path: String?
        package var Rate: UInt64?
    }

    /// What the container has of the machine. Also the body of `POST /containers/{id}/update`, where nil is no change.
    package struct Host: Sendable, Codable {
        package var Binds: [String]?
        package var Mounts: [Mount]?
        package var Tmpfs: [String: String]?
        package var NetworkMode: String?
        package var PortBindings: [String: [Binding]?]?
        package var PublishAllPorts: Bool?
        package var RestartPolicy: RestartRule?
        package var AutoRemove: Bool?
        package var LogConfig: Log?
        package var CapAdd: [String]?
        package var CapDrop: [String]?
        package var Dns: [String]?
        package var DnsOptions: [String]?
        package var DnsSearch: [String]?
        package var ExtraHosts: [String]?
        package var GroupAdd: [String]?
        package var Privileged: Bool?
        package var ReadonlyRootfs: Bool?
        package var SecurityOpt: [String]?
        package var Sysctls: [String: String]?
        package var Ulimits: [Limit]?
        package var Init: Bool?
        package var OomScoreAdj: Int64?
        package var Memory: Int64?
        package var MemoryReservation: Int64?
        package var NanoCpus: Int64?
        package var CpuQuota: Int64?
        package var CpuPeriod: Int64?
        package var PidsLimit: Int64?
        package var MemorySwappiness: Int64?
        package var OomKillDisable: Bool?
        package var BlkioWeight: Int64?
        package var BlkioDeviceReadBps: [DiskRate]?
        package var BlkioDeviceWriteBps: [DiskRate]?
        package var BlkioDeviceReadIOps: [DiskRate]?
        package var BlkioDeviceWriteIOps: [DiskRate]?
        package var CgroupParent: String?
        package var StorageOpt: [String: String]?
        package var VolumesFrom: [String]?
        package var Devices: [Device]?
        package var PidMode: String?
        package var IpcMode: String?
        package var UTSMode: String?
        /// Only Docker Engine acts on it.
        package var UsernsMode: String?
        package var ShmSize: Int64?
        package var Runtime: String?
        package var CpuShares: Int64?
        package var CpusetCpus: String?
        package var CpusetMems: String?
        package var MemorySwap: Int64?
        package var DeviceCgroupRules: [String]?
        package var DeviceRequests: [DeviceRequest]?
        package var Links: [String]?
        package var MaskedPaths: [String]?
        package var ReadonlyPaths: [String]?
        package var Annotations: [String: String]?
        package var CgroupnsMode: String?
        /// Rows first.
        package var ConsoleSize: [Int]?
        package var VolumeDriver: String?

        package init() {}
    }

    /// The container's settings on one network.
    package struct Endpoint: Sendable, Equatable, Codable {
        package struct Addresses: Sendable, Equatable, Codable {
            package var IPv4Address: String?
            package var IPv6Address: String?
            package var LinkLocalIPs: [String]?

            package init(ipv4: String? = nil, ipv6: String? = nil, linkLocal: [String]? = nil) {
                (IPv4Address, IPv6Address, LinkLocalIPs) = (ipv4, ipv6, linkLocal)
            }
        }

        package var Aliases: [String]?
        package var DriverOpts: [String: String]?
        package var IPAMConfig: Addresses?
        /// The address that `inspect` showed, if a client sends those settings back.
        package var IPAddress: String?
        package var NetworkID: String?
        package var Links: [String]?
        package var MacAddress: String?

        package init(aliases: [String]? = nil, options: [String: String]? = nil) {
            (Aliases, DriverOpts) = (aliases, options)
        }
    }

    package struct Networking: Sendable, Codable {
        package var EndpointsConfig: [String: Endpoint?]?

        package init(endpoints: [String: Endpoint]) { EndpointsConfig = endpoints }
    }

    package var Image: String?
    package var Cmd: [String]?
    package var Entrypoint: [String]?
    package var Env: [String]?
    package var Hostname: String?
    package var Domainname: String?
    /// Of the first network; newer clients say it with the network's own settings.
    package var MacAddress: String?
    package var User: String?
    package var WorkingDir: String?
    package var Labels: [String: String]?
    package var Tty: Bool?
    package var OpenStdin: Bool?
    package var StdinOnce: Bool?
    package var AttachStdin: Bool?
    package var AttachStdout: Bool?
    package var AttachStderr: Bool?
    package var StopSignal: String?
    /// In seconds.
    package var StopTimeout: Int?
    package var Healthcheck: HealthConfig?
    package var ExposedPorts: [String: EmptyObject]?
    package var Volumes: [String: EmptyObject]?
    /// True is the network `none`, whatever else the body names.
    package var NetworkDisabled: Bool?
    package var HostConfig: Host?
    package var NetworkingConfig: Networking?

    package init() {}

    package var host: Host {
        get { HostConfig ?? Host() }
        set { HostConfig = newValue }
    }
}
