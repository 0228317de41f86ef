import SwarmCore
import SwarmModel

/// `POST /containers/create`'s body. What is nil is left out, which leaves it to the image or the engine.
package struct ContainerBody: Encodable, Sendable {
    struct Binding: Encodable, Sendable {
        var HostIp = ""
        var HostPort = ""
    }

    struct Device: Encodable, Sendable {
        var PathOnHost: String
        var PathInContainer: String
        var CgroupPermissions: String
    }

    struct Logging: Encodable, Sendable {
        var driver: String
        var options: [String: String]

        enum CodingKeys: String, CodingKey { case driver = "Type", options = "Config" }
    }

    /// What it has of the machine.
    struct Host: Encodable, Sendable {
        var Annotations: [String: String]?
        var AutoRemove = false
        var Binds: [String]?
        var BlkioWeight: Int64?
        var CapAdd: [String]?
        var CapDrop: [String]?
        var CgroupParent: String?
        var CgroupnsMode: String?
        /// Rows first.
        var ConsoleSize: [Int]?
        var CpuPeriod: Int64?
        var CpuQuota: Int64?
        var CpuShares: Int64?
        var CpusetCpus: String?
        var CpusetMems: String?
        var DeviceCgroupRules: [String]?
        var Devices: [Device]?
        var Dns: [String]?
        var DnsOptions: [String]?
        var DnsSearch: [String]?
        var ExtraHosts: [String]?
        var GroupAdd: [String]?
        var Init: Bool?
        var IpcMode: String?
        var Links: [String]?
        var LogConfig: Logging?
        var MaskedPaths: [String]?
        var Memory: Int64?
        var MemoryReservation: Int64?
        var MemorySwap: Int64?
        var MemorySwappiness: Int64?
        var Mounts: [Mount]?
        var NanoCpus: Int64?
        var NetworkMode = "default"
        var OomKillDisable: Bool?
        var OomScoreAdj: Int64?
        var PidMode: String?
        var PidsLimit: Int64?
        var PortBindings: [String: [Binding]] = [:]
        var Privileged = false
        var PublishAllPorts: Bool?
        var ReadonlyPaths: [String]?
        var ReadonlyRootfs = false
        var RestartPolicy: RestartRule?
        var SecurityOpt: [String]?
        var ShmSize: Int64?
        var StorageOpt: [String: String]?
        var Sysctls: [String: String]?
        var Tmpfs: [String: String]?
        var UTSMode: String?
        var Ulimits: [Ulimit]?
        var UsernsMode: String?
        var VolumeDriver: String?
        var VolumesFrom: [String]?
    }

    /// What it is on one network.
    struct Endpoint: Encodable, Sendable, Equatable {
        struct Addresses: Encodable, Sendable, Equatable {
            var IPv4Address: String?
            var IPv6Address: String?
            var LinkLocalIPs: [String]?
        }
        var Aliases: [String]?
        var DriverOpts: [String: String]?
        var IPAMConfig: Addresses?
        var Links: [String]?
        var MacAddress: String?
    }

    struct Networking: Encodable, Sendable { var EndpointsConfig: [String: Endpoint] }

    /// JSON's `{}`: sets are objects whose members have no content.
    typealias Names = [String: [String: String]]

    var Image: String
    var Cmd: [String]?
    var Entrypoint: [String]?
    var Env: [String] = []
    var Hostname: String?
    var Domainname: String?
    /// Of the first network.
    var MacAddress: String?
    var User: String?
    var WorkingDir: String?
    var Labels: [String: String] = [:]
    var Tty = false
    var OpenStdin = false
    var StdinOnce = false
    var AttachStdin = false
    var AttachStdout = false
    var AttachStderr = false
    var StopSignal: String?
    /// In seconds.
    var StopTimeout: Int64?
    var Healthcheck: HealthConfig?
    var ExposedPorts: Names = [:]
    var Volumes: Names?
    var HostConfig = Host()
    var NetworkingConfig: Networking?

    init(image: String) { Image = image }
}

/// `--restart`: `no`, `always`, `unless-stopped`, `on-failure[:COUNT]`.
struct RestartRule: Encodable, Sendable {
    static let names = ["no", "on-failure", "always", "unless-stopped"]
    var Name: String
    var MaximumRetryCount = 0

    init(_ text: String) throws(SwarmError) {
        let parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        guard parts.count == 1 || !parts[0].isEmpty else {
            throw SwarmError(
                .invalidArgument, "invalid restart policy format: no policy provided before colon")
        }
        Name = parts[0]
        guard parts.count > 1, !parts[1].isEmpty else { return }
        guard let count = Int(parts[1]) else {
            throw SwarmError(
                .invalidArgument, "invalid restart policy format: maximum retry count must be an integer")
        }
        MaximumRetryCount = count
    }
}
