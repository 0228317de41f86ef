package import APITypes
import SwarmCore
import SwarmModel

/// Builds what `run` and `create` send; refuses in Docker's words what needs no engine to be refused.
package struct ContainerCreation: Sendable {
    package var flags: ParsedFlags
    /// The image, then the command line.
    package var arguments: [String]
    /// The caller's own environment, for `-e NAME`.
    package var environment: [String: String]

    package init(flags: ParsedFlags, arguments: [String], environment: [String: String] = [:]) {
        (self.flags, self.arguments, self.environment) = (flags, arguments, environment)
    }

    private static func refusal(_ words: String) -> SwarmError { SwarmError(.invalidArgument, words) }

    package func body() throws -> ContainerBody {
        try checkPull()
        var body = ContainerBody()
        body.Image = arguments.first ?? ""
        let command = Array(arguments.dropFirst())
        body.Cmd = command.isEmpty ? nil : command
        body.Entrypoint = flags.text("entrypoint").map { [$0] }
        body.Env = EnvironmentFile.resolve(
            flags.list("env"), files: try EnvironmentFile.read(flags.list("env-file")), from: environment)
        (body.Hostname, body.Domainname) = (flags.text("hostname"), flags.text("domainname"))
        (body.User, body.WorkingDir) = (flags.text("user"), flags.text("workdir"))
        // On the command line a name alone is a label, too; in a file it is nothing.
        let labels = try EnvironmentFile.read(flags.list("label-file")).filter { $0.keyAndValue.value != nil }
        body.Labels = ServiceCreation.pairs(labels + flags.list("label"))
        body.StopSignal = flags.text("stop-signal")
        body.StopTimeout = try number("stop-timeout").map { Int($0) }
        body.Healthcheck = try healthcheck()
        attach(&body)
        body.HostConfig = try host()
        addVolumes(&body)
        try addPorts(&body)
        try addNetworks(&body)
        return body
    }

    private func checkPull() throws(SwarmError) {
        let policy = flags.text("pull") ?? ""
        guard ["", "always", "missing", "never"].contains(policy) else {
            throw Self.refusal(
                "invalid pull option: '\(policy)': must be one of \"always\", \"missing\" or \"never\"")
        }
    }

    /// Which streams its client has: both outputs unless `--attach` names some, and none with `--detach`.
    private func attach(_ body: inout ContainerBody) {
        let isInteractive = flags.isOn("interactive")
        (body.Tty, body.OpenStdin) = (flags.isOn("tty"), isInteractive)
        let isAttached = !flags.isOn("detach")
        let named = Set(flags.list("attach").map { $0.lowercased() })
        body.AttachStdin = isAttached && (isInteractive || named.contains("stdin"))
        body.AttachStdout = isAttached && (named.isEmpty || named.contains("stdout"))
        body.AttachStderr = isAttached && (named.isEmpty || named.contains("stderr"))
        body.StdinOnce = isAttached && isInteractive
    }

    private func healthcheck() throws(SwarmError) -> HealthConfig? {
        for name in ["interval", "timeout", "start-period", "start-interval"] {
            guard let text = flags.text("health-" + name), try GoDuration.parse(text) < 0 else { continue }
            throw Self.refusal("--health-\(name) cannot be negative")
        }
        return try ServiceEdit.healthcheck(flags, from: nil)
    }

    // MARK: The machine

    private func host() throws -> ContainerBody.Host {
        var host = ContainerBody.Host()
        (host.AutoRemove, host.Privileged) = (flags.isOn("rm"), flags.isOn("privileged"))
        host.ReadonlyRootfs = flags.isOn("read-only")
        host.Init = flags.isSet("init") ? flags.isOn("init") : nil
        host.RestartPolicy = try flags.text("restart").map { try ContainerBody.RestartRule($0) }
        guard !flags.isOn("rm") || ["", "no"].contains(host.RestartPolicy?.Name ?? "") else {
            throw Self.refusal("conflicting options: cannot specify both --restart and --rm")
        }
        (host.Annotations, host.Sysctls) = (pairs("annotation"), pairs("sysctl"))
        (host.CapAdd, host.CapDrop, host.GroupAdd) = (list("cap-add"), list("cap-drop"), list("group-add"))
        (host.CgroupParent, host.CgroupnsMode) = (flags.text("cgroup-parent"), flags.text("cgroupns"))
        (host.Dns, host.DnsSearch, host.DnsOptions) = (list("dns"), list("dns-search"), list("dns-option", "dns-opt"))
        host.ExtraHosts = try list("add-host")?.map { text in
            // The engine wants the name first.
            let words = try OptionCheck.host(text).split(separator: " ", maxSplits: 1)
            return words.reversed().joined(separator: ":")
        }
        host.Links = list("link")
        if flags.isSet("log-driver") || flags.isSet("log-opt") {
            host.LogConfig = .init(driver: flags.text("log-driver") ?? "", options: pairs("log-opt") ?? [:])
        }
        host.VolumeDriver = flags.text("volume-driver")
        host.VolumesFrom = list("volumes-from")
        host.Mounts = try list("mount")?.map { try MountOption.parse($0) }
        host.StorageOpt = pairs("storage-opt")
        guard flags.list("storage-opt").allSatisfy({ $0.contains("=") }) else {
            throw Self.refusal("invalid storage option")
        }
        host.Tmpfs = list("tmpfs").map { places in
            Dictionary(
                places.map { place in
                    let parts = place.split(separator: ":", maxSplits: 1).map(String.init)
                    return (parts.first ?? "", parts.count > 1 ? parts[1] : "")
                }, uniquingKeysWith: { $1 })
        }
        try addModes(&host)
        try addSecurity(&host)
        try addLimits(&host)
        return host
    }

    /// Whose processes, names and memory it sees: its own, this machine's, or another container's.
    private func addModes(_ host: inout ContainerBody.Host) throws(SwarmError) {
        (host.PidMode, host.IpcMode) = (flags.text("pid"), flags.text("ipc"))
        (host.UTSMode, host.UsernsMode) = (flags.text("uts"), flags.text("userns"))
        func isPartner(_ mode: String) -> Bool { mode.hasPrefix("container:") && mode != "container:" }
        let modes: [(flag: String, mode: String?, known: [String], title: String)] = [
            ("pid", host.PidMode, ["", "host"], "PID"), ("uts", host.UTSMode, ["", "host"], "UTS"),
            ("userns", host.UsernsMode, ["", "host"], "USER"),
            ("cgroupns", host.CgroupnsMode, ["", "host", "private"], "CGROUP"),
        ]
        for (flag, mode, known, title) in modes {
            guard let mode, !known.contains(mode), flag != "pid" || !isPartner(mode) else { continue }
            throw Self.refusal("--\(flag): invalid \(title) mode")
        }
    }

    private func addSecurity(_ host: inout ContainerBody.Host) throws(SwarmError) {
        var options: [String] = []
        for text in flags.list("security-opt") {
            // The engine knows this one by what it means: nothing of /proc and /sys is hidden or kept from writing.
            guard text != "systempaths=unconfined" else {
                (host.MaskedPaths, host.ReadonlyPaths) = ([], [])
                continue
            }
            options.append(try ContainerOption.security(text))
        }
        host.SecurityOpt = options.isEmpty ? nil : options
        host.DeviceCgroupRules = list("device-cgroup-rule")
        var requests: [DeviceRequest] = try flags.list("gpus").map(GPUOption.parse)
        let names: [String] = flags.list("device").filter(DeviceClaim.isQualifiedName)
        if !names.isEmpty { requests.append(DeviceRequest(driver: "cdi", deviceIDs: names)) }
        host.DeviceRequests = requests.isEmpty ? nil : requests
        guard flags.isSet("device") else { return }
        var devices: [ContainerBody.Device] = []
        for text in flags.list("device") where !names.contains(text) {
            devices.append(try ContainerOption.device(text))
        }
        host.Devices = devices
    }

    private func addLimits(_ host: inout ContainerBody.Host) throws {
        func size(_ name: String) throws -> Int64? { try flags.text(name).map { try ByteCount.flag.parse($0) } }
        host.BlkioWeight = try number("blkio-weight")
        (host.CpuPeriod, host.CpuQuota) = (try number("cpu-period"), try number("cpu-quota"))
        (host.CpuShares, host.PidsLimit) = (try number("cpu-shares"), try number("pids-limit"))
        (host.CpusetCpus, host.CpusetMems) = (flags.text("cpuset-cpus"), flags.text("cpuset-mems"))
        (host.Memory, host.MemoryReservation) = (try size("memory"), try size("memory-reservation"))
        host.MemorySwap = try flags.text("memory-swap").map { try Size.swapBytes($0) }
        host.MemorySwappiness = try number("memory-swappiness")
        if let share = host.MemorySwappiness, !(-1...100).contains(share) {
            throw Self.refusal("invalid value: \(share). Valid memory swappiness range is 0-100")
        }
        host.NanoCpus = try flags.text("cpus").map { try Size.nanoCPUs($0) }
        host.OomKillDisable = flags.isOn("oom-kill-disable") ? true : nil
        host.OomScoreAdj = try number("oom-score-adj")
        host.Runtime = flags.text("runtime")
        host.ShmSize = try size("shm-size")
        host.Ulimits = try list("ulimit")?.map { ContainerBody.Limit(try UlimitOption.parse($0)) }
    }

    private func number(_ name: String) throws(SwarmError) -> Int64? {
        guard let text = flags.text(name) else { return nil }
        return try GoNumber.int(text)
    }

    /// - Returns: nil when none of the flags, which mean the same, was given.
    private func list(_ names: String...) -> [String]? {
        let values = names.flatMap(flags.list)
        return values.isEmpty ? nil : values
    }

    private func pairs(_ name: String) -> [String: String]? { list(name).map(ServiceCreation.pairs) }

    // MARK: Volumes, ports, networks

    /// `SOURCE:TARGET[:OPTIONS]` is bound; a target alone is a volume without a name.
    private func addVolumes(_ body: inout ContainerBody) {
        for text in flags.list("volume") {
            guard let colon = text.firstIndex(of: ":") else {
                body.Volumes = (body.Volumes ?? [:]).merging([text: EmptyObject()]) { $1 }
                continue
            }
            let isRelative = text.hasPrefix(".")
            let bound = isRelative ? absolute(String(text[..<colon])) + String(text[colon...]) : text
            body.host.Binds = (body.host.Binds ?? []) + [bound]
        }
    }

    /// The engine does not know where its client is.
    private func absolute(_ path: String) -> String {
        ContainerPath.normalized((environment["PWD"] ?? "") + "/" + path)
    }

    private func addPorts(_ body: inout ContainerBody) throws(SwarmError) {
        var bindings: [String: [ContainerBody.Binding]] = [:]
        var exposed: [String: EmptyObject] = [:]
        for text in flags.list("publish") {
            for (port, binding) in try ContainerOption.published(text) {
                bindings[port, default: []].append(binding)
                exposed[port] = EmptyObject()
            }
        }
        for text in flags.list("expose") {
            for port in try ContainerOption.exposed(text) { exposed[port] = EmptyObject() }
        }
        (body.host.PortBindings, body.ExposedPorts) = (bindings, exposed)
        body.host.PublishAllPorts = flags.isOn("publish-all") ? true : nil
    }

    /// The first network is the one that the flags beside `--network` speak of.
    private func addNetworks(_ body: inout ContainerBody) throws(SwarmError) {
        let texts = list("network", "net") ?? ["default"]
        body.MacAddress = flags.text("mac-address")
        if let mac = body.MacAddress, MACAddress(mac.trimmed) == nil {
            throw Self.refusal("\(mac) is not a valid mac address")
        }
        var endpoints: [String: ContainerBody.Endpoint] = [:]
        var kinds: Set<Bool> = []
        for (index, text) in texts.enumerated() {
            var (name, endpoint) = try Self.endpoint(text)
            if index == 0 {
                body.host.NetworkMode = name
                try addOlderFlags(to: &endpoint, on: name)
            }
            guard Self.isUserDefined(name) || endpoint.Aliases == nil else {
                throw Self.refusal("network-scoped aliases are only supported for user-defined networks")
            }
            guard endpoints.updateValue(endpoint, forKey: name) == nil else {
                throw Self.refusal("network \"\(name)\" is specified multiple times")
            }
            kinds.insert(Self.isUserDefined(name))
        }
        guard kinds.count == 1 else {
            throw Self.refusal(
                "conflicting options: cannot attach both user-defined and non-user-defined network-modes")
        }
        // One without wishes is the engine's to describe.
        guard endpoints.count > 1 || endpoints.values.first != ContainerBody.Endpoint() else { return }
        body.NetworkingConfig = .init(endpoints: endpoints)
    }

    private static func isUserDefined(_ network: String) -> Bool {
        !["default", "bridge", "host", "none"].contains(network) && !network.hasPrefix("container:")
    }

    private static func endpoint(_ text: String) throws(SwarmError) -> (name: String, ContainerBody.Endpoint) {
        var addressing: [(key: String, value: String)] = []
        let option = try NetworkOption.parse(text, addressing: &addressing)
        var endpoint = ContainerBody.Endpoint(aliases: option.aliases, options: option.driverOpts)
        for (key, value) in addressing {
            var addresses = endpoint.IPAMConfig ?? .init()
            switch key {
            case "ip": addresses.IPv4Address = value
            case "ip6": addresses.IPv6Address = value
            case "link-local-ip": addresses.LinkLocalIPs = (addresses.LinkLocalIPs ?? []) + [value]
            case "mac-address":
                endpoint.MacAddress = value
                continue
            // Gateway priorities are not supported.
            default: continue
            }
            endpoint.IPAMConfig = addresses
        }
        return (option.target ?? "", endpoint)
    }

    private func addOlderFlags(to endpoint: inout ContainerBody.Endpoint, on network: String) throws(SwarmError) {
        func refuse(_ isTaken: Bool, _ flag: String, _ what: String) throws(SwarmError) {
            guard isTaken else { return }
            throw Self.refusal("conflicting options: cannot specify both \(flag) and per-network \(what)")
        }
        if let aliases = list("network-alias", "net-alias") {
            try refuse(endpoint.Aliases != nil, "--network-alias", "alias")
            endpoint.Aliases = aliases
        }
        // On the predefined network a link is the container's.
        if Self.isUserDefined(network) { endpoint.Links = list("link") }
        try refuse(endpoint.MacAddress != nil && flags.isSet("mac-address"), "--mac-address", "MAC address")
        var addresses = endpoint.IPAMConfig ?? .init()
        if let address = flags.text("ip"), !address.isEmpty {
            try refuse(addresses.IPv4Address != nil, "--ip", "IPv4 address")
            addresses.IPv4Address = address
        }
        if let address = flags.text("ip6"), !address.isEmpty {
            try refuse(addresses.IPv6Address != nil, "--ip6", "IPv6 address")
            addresses.IPv6Address = address
        }
        if let others = list("link-local-ip") {
            try refuse(addresses.LinkLocalIPs != nil, "--link-local-ip", "link-local IP addresses")
            addresses.LinkLocalIPs = others
        }
        endpoint.IPAMConfig = addresses == .init() ? nil : addresses
    }
}
