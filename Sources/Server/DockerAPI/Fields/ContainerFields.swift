import SwarmCore

/// The bodies about containers, networks and volumes.
extension FieldTable {
    static let windowsOnly = "it is for Windows containers"
    static let noSELinux = "this engine sets no SELinux labels; use an AppArmor or seccomp profile"
    static let noAttachmentOptions = "attachments to a network have no options"
    private static let noRealTime = "this engine does not limit real-time scheduling; leave it out"

    static let healthCheck = FieldTable("Test Interval Timeout StartPeriod StartInterval Retries")
    static let driver = FieldTable("Name Options")
    static let ulimit = FieldTable("Name Hard Soft")

    static let mount = FieldTable("Type Source Target ReadOnly")
        .object(
            "BindOptions",
            FieldTable("Propagation NonRecursive CreateMountpoint ReadOnlyNonRecursive ReadOnlyForceRecursive")
        )
        .object("VolumeOptions", FieldTable("NoCopy Labels Subpath").object("DriverConfig", driver))
        .object("TmpfsOptions", FieldTable("SizeBytes Mode Options"))
        .silent("Consistency", "on Linux, a mount is always consistent")
        .warning("ImageOptions", .isSet, "images cannot be mounted; copy the files into a volume")

    // MARK: Containers

    private static let imageSettings = "User WorkingDir StopSignal Env Cmd Entrypoint Labels ExposedPorts Volumes"
    private static let changeableLimits =
        "Memory MemoryReservation MemorySwap NanoCpus CpuShares CpuPeriod CpuQuota CpusetCpus CpusetMems BlkioWeight "
        + "PidsLimit"
    private static let restartRule = FieldTable("Name MaximumRetryCount")

    static let containerCreation = FieldTable(
        """
        \(imageSettings) Image Hostname Domainname MacAddress Tty OpenStdin StdinOnce AttachStdin AttachStdout
        AttachStderr StopTimeout NetworkDisabled
        """
    )
    .object("Healthcheck", healthCheck)
    .object("HostConfig", host)
    .object("NetworkingConfig", FieldTable().map("EndpointsConfig", endpoint))
    .silent("OnBuild Shell ArgsEscaped", "it describes the image, and tools copy it from there")

    private static let host = FieldTable(
        """
        \(changeableLimits) Binds Tmpfs NetworkMode PublishAllPorts AutoRemove CapAdd CapDrop DnsOptions DnsSearch
        ExtraHosts GroupAdd Privileged ReadonlyRootfs Sysctls Init OomScoreAdj MemorySwappiness OomKillDisable
        CgroupParent StorageOpt VolumesFrom PidMode IpcMode UTSMode ShmSize DeviceCgroupRules Links MaskedPaths
        ReadonlyPaths Annotations CgroupnsMode ConsoleSize VolumeDriver Runtime
        """
    )
    .nameServers("Dns")
    .object("Mounts", mount)
    .object("RestartPolicy", restartRule)
    .object("LogConfig", FieldTable("Type Config"))
    .object("Ulimits", ulimit)
    .object("Devices", FieldTable("PathOnHost PathInContainer CgroupPermissions"))
    .object("DeviceRequests", FieldTable("Driver Count DeviceIDs Capabilities Options"))
    .object("BlkioDeviceReadBps BlkioDeviceWriteBps BlkioDeviceReadIOps BlkioDeviceWriteIOps", FieldTable("Path Rate"))
    .warning("PortBindings", withoutOwnNetwork, "there is no address to forward to; use a bridge network")
    .warning("SecurityOpt", withSELinuxLabel, noSELinux)
    .warning("BlkioWeightDevice", .isSet, "a container has one weight for all disks; use BlkioWeight")
    .warning("CpuRealtimePeriod CpuRealtimeRuntime", .isSet, noRealTime)
    .warning("KernelMemory KernelMemoryTCP", .isSet, "kernel memory has no limit of its own; use Memory")
    .warning("CpuCount CpuPercent IOMaximumIOps IOMaximumBandwidth", .isSet, windowsOnly)
    .warning("Cgroup", .isSet, "a container has a control group of its own; use CgroupParent")
    .warning("UsernsMode", .other(than: "host"), "containers run in the node's user namespace; set User")
    .warning("Umask", .isPresent, "processes start with the umask 022; change it in the entrypoint")
    .refusal("Isolation", .other(than: "default"), "it is for Windows containers; for a sandbox, choose a Runtime")
    .silent("ContainerIDFile", "the client writes that file")

    private static let withoutOwnNetwork = FieldCondition("on the network host or none") { ports, body in
        !ports.members.isEmpty && ["host", "none"].contains(body["HostConfig"]?["NetworkMode"]?.text ?? "")
    }

    private static let withSELinuxLabel = FieldCondition("with a label") { options, _ in
        options.elements.compactMap(\.text).contains { option in
            (option.hasPrefix("label=") || option.hasPrefix("label:")) && option.dropFirst(6) != "disable"
        }
    }

    static let containerUpdate = FieldTable(changeableLimits)
        .object("RestartPolicy", restartRule)
        .refusal("CpuRealtimePeriod CpuRealtimeRuntime", .isSet, noRealTime)
        .others(.warning, .other(than: "-1"), "an update cannot change it; create the container again")

    static let commit = FieldTable(imageSettings)
        .object("Healthcheck", healthCheck)
        .warning("OnBuild Shell", .isSet, "a commit does not take it from its body; build the image from a Dockerfile")
        .silent(
            """
            Image Hostname Domainname MacAddress Tty OpenStdin StdinOnce AttachStdin AttachStdout AttachStderr
            StopTimeout NetworkDisabled ArgsEscaped
            """, "it describes the container, and tools copy it from there")

    static let execCreation = FieldTable(
        "User Privileged Tty ConsoleSize AttachStdin AttachStdout AttachStderr Env WorkingDir Cmd DetachKeys"
    )
    .silent("Detach", "the start of the exec decides")

    static let execStart = FieldTable("Detach Tty ConsoleSize DetachKeys")
        .silent(
            "User Privileged AttachStdin AttachStdout AttachStderr Env WorkingDir Cmd",
            "the creation of the exec decides, and clients repeat it")

    // MARK: Networks

    private static let endpoint = FieldTable("Aliases Links MacAddress")
        .object(
            "IPAMConfig",
            FieldTable("IPv4Address IPv6Address")
                .warning("LinkLocalIPs", .isSet, "no such address is assigned; add it inside the container")
        )
        .object("DriverOpts", FieldTable(keys: "").others(.warning, .isPresent, noAttachmentOptions))
        .warning("GwPriority", .isSet, "networks have no priority for the default route")
        .silent(
            "NetworkID EndpointID Gateway IPAddress IPPrefixLen IPv6Gateway GlobalIPv6Address GlobalIPv6PrefixLen "
                + "DNSNames", "it is a result of inspect, and tools copy it from there")

    static let connection = FieldTable("Container Force").object("EndpointConfig", endpoint)

    static let networkCreation = FieldTable(
        "Name Driver Scope Internal Attachable Ingress Labels EnableIPv4 EnableIPv6 ConfigOnly"
    )
    .object("ConfigFrom", FieldTable("Network"))
    .object("IPAM", addressing)
    .object("Options", networkOptions)
    .silent("CheckDuplicate", "names are always checked")

    private static let addressing = FieldTable("Driver")
        .object(
            "Config",
            FieldTable("Subnet IPRange Gateway")
                .warning("AuxiliaryAddresses", onSwarmNetwork, "use IPRange to keep addresses free")
        )
        .object("Options", FieldTable(keys: "").others(.warning, .isPresent, "the address allocator has no options"))

    private static let networkOptions = FieldTable(keys: "com.docker.network.driver.mtu")
        .warning("encrypted com.docker.network.driver.overlay.vxlanid_list", notOn("overlay"), "use that driver")
        .warning("parent macvlan_mode", notOn("macvlan"), "use that driver")
        .warning("com.docker.network.bridge.host_binding_ipv4", notOn("bridge"), "use that driver")
        .refusal("com.docker.network.bridge.enable_icc", isolatesBridge, noIsolation)
        .warning("com.docker.network.bridge.enable_icc", isOff, noIsolation)
        .warning("com.docker.network.bridge.enable_ip_masquerade", isOff, "to keep traffic inside, set Internal")
        .others(.warning, .isPresent, "no network driver of this engine has that option")

    private static let noIsolation =
        "containers on one network reach each other; put them on separate networks, or use a network policy"

    private static let isOff = FieldCondition("set to false") { value, _ in
        ["0", "f", "false"].contains(value.text?.lowercased() ?? "")
    }

    /// Docker heeds the option only on bridges. Setup scripts create `docker_gwbridge` with it, which nothing uses.
    private static let isolatesBridge = FieldCondition("set to false on a bridge") { value, body in
        isOff.holds(value, body) && driverName(body) == "bridge" && body["Name"] != "docker_gwbridge"
    }

    private static let onSwarmNetwork = FieldCondition("on a network of the swarm") { value, body in
        !value.isZero && (driverName(body) == "overlay" || body["Scope"] == "swarm")
    }

    /// A configuration has no driver yet.
    private static func notOn(_ driver: String) -> FieldCondition {
        FieldCondition("without the driver \(driver)") { _, body in
            driverName(body) != driver && body["ConfigOnly"] != true
        }
    }

    private static func driverName(_ body: JSONValue) -> String {
        let name = body.members.last { GoFieldNames.declaredName(of: $0.key) == "Driver" }?.value.text ?? ""
        return name.isEmpty ? "bridge" : name
    }

    // MARK: Volumes and registries

    static let volumeCreation = FieldTable("Name Driver DriverOpts Labels")
        .refusal(
            "ClusterVolumeSpec", .isSet,
            "there are no cluster volumes (CSI), so the data would be on one node; use NFS or a volume plugin")

    static let login = FieldTable("username password serveraddress identitytoken")
        .warning("auth registrytoken", .isSet, "a login is checked by its username and password, or identitytoken")
        .silent("email", "registries do not ask for it")
}
