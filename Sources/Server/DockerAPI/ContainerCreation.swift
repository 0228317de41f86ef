import APITypes
import EngineHTTP
import FoundationEssentials
import NIOHTTP1
import Ports
import SwarmCore
import SwarmModel
import SwarmNode

/// From what a client asks to what the runtime makes.
struct ContainerCreation {
    var body: ContainerBody
    var id: String
    var name: String
    var image: ImageInfo
    /// Of this node.
    var hostname: String
    var namespaceDirectory: String
    var links: [ContainerLink] = []
    /// What `--volumes-from` lends, in the order of its places.
    var inherited: [Mount] = []

    /// - Throws: Docker's words for what is wrong, and plain ones for what is not carried out here.
    func request() throws(SwarmError) -> ContainerRequest {
        try check()
        let host = body.host
        if let signal = body.StopSignal, !signal.isEmpty, signal.contains(" ") {
            throw SwarmError(.invalidArgument, "Invalid signal: \(signal)")
        }
        var spec = ContainerSpec(image: body.Image)
        spec.command = body.Entrypoint.flatMap { $0 == [""] ? [] : $0.isEmpty ? nil : $0 }
        spec.args = body.Cmd.flatMap { $0.isEmpty ? nil : $0 }
        spec.env = body.Env
        // Empty is what clients send for what the image is to say.
        let inherited = image.configuration
        (spec.dir, spec.user) = (Self.given(body.WorkingDir), Self.given(body.User) ?? Self.given(inherited.user))
        (spec.tty, spec.openStdin) = (body.Tty, body.OpenStdin)
        spec.stopSignal = Self.given(body.StopSignal) ?? Self.given(inherited.stopSignal)
        (spec.healthcheck, spec.labels) = (body.Healthcheck ?? inherited.healthcheck, body.Labels)
        (spec.readOnly, spec.groups, spec.initProcess) = (host.ReadonlyRootfs, host.GroupAdd, host.Init)
        (spec.capabilityAdd, spec.capabilityDrop) = (host.CapAdd, host.CapDrop)
        (spec.sysctls, spec.oomScoreAdj) = (host.Sysctls, host.OomScoreAdj)
        spec.ulimits = host.Ulimits?.map { Ulimit(name: $0.Name, hard: $0.Hard, soft: $0.Soft) }
        spec.dnsConfig = DNSConfig(nameservers: host.Dns, search: host.DnsSearch, options: host.DnsOptions)
        spec.hosts = try (host.ExtraHosts ?? []).map { text throws(SwarmError) in try Self.extraHost(text) }
        try applySecurity(host.SecurityOpt ?? [], &spec)
        spec.mounts = try mounts(host)
        let mode = body.NetworkDisabled == true ? "none" : Self.given(host.NetworkMode) ?? "default"
        spec.hostname = body.Hostname.flatMap { $0.isEmpty ? nil : $0 }
        if mode == "host" || host.UTSMode == "host" { spec.hostname = spec.hostname ?? hostname }
        var request = ContainerRequest(
            id: id, name: name, image: body.Image ?? "", spec: spec, labels: labels,
            network: try network(mode))
        request.limits = limits(host)
        if let reserved = host.MemoryReservation, reserved > 0 {
            request.reservations = Resources(memoryBytes: reserved)
        }
        request.logDriver = host.LogConfig?.driver ?? ""
        request.logOptions = host.LogConfig?.options ?? [:]
        if case .namespace = request.network {
            // On the predefined bridge there are no names to know: who is given servers there asks only those.
            let others = (body.NetworkingConfig?.EndpointsConfig ?? [:]).keys
            let hasNames = mode.hasPrefix("container:") || ([mode] + others).contains { Self.isUserDefined($0) }
            request.resolvConf = spec.dnsConfig?.resolverFile(isOnOverlay: hasNames)
        }
        request.standalone = try standalone(host, mode)
        return request
    }

    private static func given(_ text: String?) -> String? { text.flatMap { $0.isEmpty ? nil : $0 } }

    private var labels: [String: String] {
        (image.configuration.labels ?? [:]).merging(body.Labels ?? [:]) { $1 }
    }

    /// `name:address`, as a line of /etc/hosts.
    private static func extraHost(_ text: String) throws(SwarmError) -> String {
        let parts = text.split(separator: ":", maxSplits: 1).map(String.init)
        guard parts.count == 2 else {
            throw SwarmError(.invalidArgument, "bad format for add-host: \"\(text)\"")
        }
        return "\(parts[1]) \(parts[0])"
    }

    private func applySecurity(_ options: [String], _ spec: inout ContainerSpec) throws(SwarmError) {
        for option in options {
            var privileges = spec.privileges ?? Privileges()
            switch option {
            case "no-new-privileges", "no-new-privileges:true", "no-new-privileges=true":
                privileges.noNewPrivileges = true
            case "seccomp=unconfined", "seccomp:unconfined":
                privileges.seccomp = SecurityProfile(mode: "unconfined")
            case "seccomp=builtin", "no-new-privileges:false", "no-new-privileges=false": break
            case _ where option.hasPrefix("apparmor=") || option.hasPrefix("apparmor:"):
                privileges.appArmor = SecurityProfile(
                    mode: "custom", profile: String(option.dropFirst("apparmor=".count)))
            // Of SELinux, which this node has not: Docker, too, then takes any and heeds none.
            case _ where option.hasPrefix("label=") || option.hasPrefix("label:"): break
            case _ where option.hasPrefix("seccomp=") || option.hasPrefix("seccomp:"):
                // The client has put the file's text there.
                let profile = Data(option.utf8.dropFirst("seccomp=".utf8.count)).base64EncodedString()
                privileges.seccomp = SecurityProfile(mode: "custom", profile: profile)
            default:
                throw SwarmError(
                    .invalidArgument, "--security-opt \(option) is not supported by this node: leave it out")
            }
            spec.privileges = privileges
        }
    }

    // MARK: Mounts

    private func mounts(_ host: ContainerBody.Host) throws(SwarmError) -> [Mount] {
        var mounts: [Mount] = []
        for text in host.Binds ?? [] { mounts.append(try Self.bind(text)) }
        mounts += host.Mounts ?? []
        for (target, options) in (host.Tmpfs ?? [:]).sorted(by: { $0.key < $1.key }) {
            var mount = Mount(type: "tmpfs", target: target)
            let words = options.split(separator: ",").map {
                $0.split(separator: "=", maxSplits: 1).map(String.init)
            }
            mount.tmpfsOptions = TmpfsOptions(options: words.isEmpty ? nil : words)
            mounts.append(mount)
        }
        let own = Set(mounts.map(\.mountPoint))
        mounts += inherited.filter { !own.contains($0.mountPoint) }
        var taken = Set(mounts.map(\.mountPoint))
        for target in (body.Volumes ?? [:]).keys.sorted() {
            let mount = Mount(type: "volume", target: target)
            if taken.insert(mount.mountPoint).inserted { mounts.append(mount) }
        }
        for index in mounts.indices where mounts[index].target?.hasPrefix("/") == true {
            mounts[index].target = mounts[index].mountPoint
        }
        var seen: Set<String> = []
        for mount in mounts {
            let target = mount.target ?? ""
            guard target.hasPrefix("/") else {
                throw SwarmError(
                    .invalidArgument,
                    "invalid mount config: invalid mount path: '\(target)' mount path must be absolute")
            }
            guard target != "/" else {
                throw SwarmError(
                    .invalidArgument, "invalid mount config: invalid specification: destination can't be '/'")
            }
            guard seen.insert(target).inserted else {
                throw SwarmError(.invalidArgument, "Duplicate mount point: \(target)")
            }
        }
        return mounts
    }

    /// `source:target[:options]`: a source with a slash in front is a directory, another a volume.
    private static func bind(_ text: String) throws(SwarmError) -> Mount {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
        guard (2...3).contains(parts.count), !parts[0].isEmpty, !parts[1].isEmpty else {
            throw SwarmError(.invalidArgument, "invalid volume specification: '\(text)'")
        }
        let options = parts.count == 3 ? parts[2].split(separator: ",").map(String.init) : []
        let isDirectory = parts[0].hasPrefix("/")
        var mount = Mount(type: isDirectory ? "bind" : "volume", source: parts[0], target: parts[1])
        if isDirectory { mount.bindOptions = BindOptions(createMountpoint: true) }
        for option in options {
            switch option {
            case "ro": mount.readOnly = true
            case "rw", "z", "Z", "cached", "delegated", "consistent": break
            case "nocopy" where !isDirectory: mount.volumeOptions = VolumeOptions(noCopy: true)
            case "shared", "rshared", "slave", "rslave", "private", "rprivate":
                mount.bindOptions?.propagation = option
            default:
                throw SwarmError(
                    .invalidArgument, "invalid volume specification: '\(text)': invalid mode: \(parts[2])")
            }
        }
        return mount
    }

    // MARK: Networks

    private func network(_ mode: String) throws(SwarmError) -> ContainerRequest.NetworkMode {
        switch mode {
        case "host": return .host
        case _ where mode.hasPrefix("container:"):
            return .namespace(path: namespaceDirectory + "/" + mode.dropFirst("container:".count))
        // Also with `none`: it may leave that, and join others while it runs.
        default: return .namespace(path: namespaceDirectory + "/" + id)
        }
    }

    private func standalone(_ host: ContainerBody.Host, _ mode: String) throws(SwarmError)
        -> StandaloneContainer
    {
        var wishes = StandaloneContainer()
        wishes.networkMode = mode
        // An image's labels do not count, because its author is not the admin.
        wishes.closesMetadata =
            try MetadataService.Access(parsing: body.Labels?[MetadataService.label] ?? "deny") == .deny
        let mac = try wantedMAC(mode)
        wishes.endpoints = try endpoints(mode)
        wishes.exposedPorts = ContainerPortRange.singlePorts(
            Array((body.ExposedPorts ?? [:]).keys) + Array((image.configuration.exposedPorts ?? [:]).keys)
                + Array((host.PortBindings ?? [:]).keys))
        wishes.ports = try ports(host, wishes.exposedPorts)
        if !wishes.ports.isEmpty, mode == "none" || mode == "host" { wishes.ports = [] }
        guard !(mode.hasPrefix("container:") && !wishes.ports.isEmpty) else {
            throw SwarmError(
                .invalidArgument, "conflicting options: port publishing and the container type network mode")
        }
        guard links.isEmpty || (mode != "host" && !mode.hasPrefix("container:")) else {
            let kind = mode == "host" ? "host" : "container"
            throw SwarmError(
                .invalidArgument, "conflicting options: \(kind) type networking can't be used with links")
        }
        wishes.host = try hostSettings(host)
        wishes.host?.wantedMAC = mac
        wishes.restart = try Self.restartRule(host.RestartPolicy)
        wishes.removesItself = host.AutoRemove ?? false
        guard !(wishes.removesItself && wishes.restart.name != .no) else {
            throw SwarmError(.invalidArgument, "can't create 'AutoRemove' container with restart policy")
        }
        (wishes.attachesStdin, wishes.attachesStdout) = (
            body.AttachStdin ?? false, body.AttachStdout ?? false
        )
        (wishes.attachesStderr, wishes.closesStdinWithClient) = (
            body.AttachStderr ?? false, body.StdinOnce ?? false
        )
        (wishes.isPrivileged, wishes.stopTimeout) = (host.Privileged ?? false, body.StopTimeout)
        (wishes.domainname, wishes.binds) = (body.Domainname ?? "", host.Binds ?? [])
        wishes.mounts = host.Mounts
        wishes.volumes = Set((body.Volumes ?? [:]).keys).union((image.configuration.volumes ?? [:]).keys).sorted()
        return wishes
    }

    static func restartRule(_ asked: ContainerBody.RestartRule?) throws(SwarmError) -> RestartRule {
        let text = asked?.Name.flatMap { $0.isEmpty ? nil : $0 } ?? "no"
        guard let name = RestartRule.Name(rawValue: text) else {
            throw SwarmError(
                .invalidArgument,
                "invalid restart policy: unknown policy '\(text)'; use one of 'no', 'always', 'on-failure', or "
                    + "'unless-stopped'")
        }
        let retries = asked?.MaximumRetryCount ?? 0
        guard retries >= 0 else {
            throw SwarmError(
                .invalidArgument, "invalid restart policy: maximum retry count cannot be negative")
        }
        guard retries == 0 || name == .onFailure else {
            throw SwarmError(
                .invalidArgument,
                "invalid restart policy: maximum retry count can only be used with 'on-failure'")
        }
        return RestartRule(name, maximumRetries: retries)
    }

    /// The networks that the client names, with the mode's first. As in Docker, the mode alone counts if it names none.
    private func endpoints(_ mode: String) throws(SwarmError) -> [StandaloneEndpoint] {
        let asked = body.NetworkingConfig?.EndpointsConfig ?? [:]
        guard mode != "host", mode != "none", !mode.hasPrefix("container:") else {
            // Nothing comes of its settings, which Docker refuses all the same.
            if let settings = asked[mode] ?? nil { _ = try Self.endpoint(mode, settings) }
            return []
        }
        let main = mode == "default" ? "bridge" : mode
        var result: [StandaloneEndpoint] = []
        let others = asked.keys.sorted().filter { $0 != main && $0 != mode }
        for name in (asked.isEmpty || others.count < asked.count ? [main] : []) + others {
            let settings = (asked[name] ?? nil) ?? (name == main ? (asked[mode] ?? nil) : nil)
            result.append(try Self.endpoint(name, settings))
        }
        if let mac = try Self.mac(body.MacAddress) { result[0].wantedMAC = mac }
        // Older clients say it of the container as a whole.
        if Self.isUserDefined(mode), result[0].links == nil {
            result[0].links = try Self.checkedLinks(body.host.Links)
        }
        return result
    }

    static func mac(_ text: String?) throws(SwarmError) -> MACAddress? {
        guard let text, !text.isEmpty else { return nil }
        if let mac = MACAddress(text.split(separator: "-").joined(separator: ":")) { return mac }
        throw SwarmError(.invalidArgument, "\(text) is not a valid mac address")
    }

    static func endpoint(
        _ name: String, _ settings: ContainerBody.Endpoint?
    ) throws(SwarmError) -> StandaloneEndpoint {
        var endpoint = StandaloneEndpoint(networkID: "", networkName: name, isOverlay: false)
        (endpoint.aliases, endpoint.driverOptions) = (settings?.Aliases ?? [], settings?.DriverOpts)
        endpoint.wantedMAC = try mac(settings?.MacAddress)
        // A MAC address that was derived from an earlier container's IP address is no choice of the user's.
        if let former = settings?.IPAddress.flatMap({ IPv4Address($0) }),
            endpoint.wantedMAC == MACAddress(derivedFrom: former)
        {
            endpoint.wantedMAC = nil
        }
        if name != "bridge" { endpoint.links = try checkedLinks(settings?.Links) }
        endpoint.linkLocalAddresses = try linkLocalAddresses(settings?.IPAMConfig?.LinkLocalIPs)
        if let text = settings?.IPAMConfig?.IPv4Address, !text.isEmpty {
            guard let address = IPv4Address(text) else {
                throw SwarmError(.invalidArgument, "invalid IPv4 address: \(text)")
            }
            guard isUserDefined(name) else {
                throw SwarmError(
                    .invalidArgument,
                    "invalid config for network \(name): invalid endpoint settings: user specified IP address is "
                        + "supported on user defined networks only")
            }
            endpoint.wantedAddress = address
        }
        if let text = settings?.IPAMConfig?.IPv6Address, !text.isEmpty {
            guard let address = IPv6Address(text) else {
                throw SwarmError(.invalidArgument, "invalid IPv6 address: \(text)")
            }
            endpoint.wantedIPv6Address = address
        }
        if !isUserDefined(name), !endpoint.aliases.isEmpty {
            throw SwarmError(
                .invalidArgument,
                "invalid config for network \(name): invalid endpoint settings: network-scoped alias is supported only "
                    + "for containers in user defined networks")
        }
        return endpoint
    }

    // MARK: Ports

    private func ports(_ host: ContainerBody.Host, _ exposed: [String]) throws(SwarmError) -> [PortBinding] {
        var ports: [PortBinding] = []
        for (text, bindings) in (host.PortBindings ?? [:]).sorted(by: { $0.key < $1.key }) {
            let (number, transport) = try Self.port(text)
            for binding in bindings ?? [] {
                let asked = binding.HostPort ?? ""
                guard asked.isEmpty || UInt16(asked) != nil else {
                    let remedy = ContainerPortRange(asked) == nil ? "" : ": give one host port, or none for a free one"
                    throw SwarmError(.invalidArgument, "invalid port specification: \"\(asked)\"\(remedy)")
                }
                let address = binding.HostIp ?? ""
                try HostBindings.add(
                    PortBinding(
                        transport: transport, containerPort: number, hostAddress: address,
                        hostPort: UInt16(asked) ?? 0), to: &ports)
            }
        }
        guard host.PublishAllPorts == true else { return ports }
        for text in exposed {
            let (number, transport) = try Self.port(text)
            guard !ports.contains(where: { $0.containerPort == number && $0.transport == transport }) else {
                continue
            }
            ports.append(PortBinding(transport: transport, containerPort: number))
        }
        return ports
    }

    private static func port(_ text: String) throws(SwarmError) -> (UInt16, String) {
        guard let range = ContainerPortRange(text), range.numbers.count == 1, range.numbers.lowerBound > 0
        else { throw SwarmError(.invalidArgument, "invalid port specification: \"\(text)\"") }
        return (range.numbers.lowerBound, range.transport)
    }
}
