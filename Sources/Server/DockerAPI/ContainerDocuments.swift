import LogDrivers
import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// A container as `docker ps` and `docker inspect` show it.
struct ContainerDocuments {
    var info: ContainerInfo
    /// The task that it runs, if this node knows it.
    var task: SwarmTask?
    var now: Timestamp

    /// The networks of this node alone, the predefined one first: tasks are there that join no overlay.
    var local: [LocalNetwork] = []
    /// What it has written and what its image has, when that is asked for.
    var sizeBytes: (written: Int64, image: Int64)?

    /// Its restart rule is about to start it again.
    var isRestarting = false

    var spec: ContainerSpec? { info.request?.spec }
    /// Nil for a task's container.
    var standalone: StandaloneContainer? { info.request?.standalone }

    // MARK: docker ps

    var summary: JSONValue {
        var host: JSONValue = ["NetworkMode": .string(networkMode)]
        if let annotations = standalone?.host?.annotations { host["Annotations"] = .labels(annotations) }
        var members: JSONValue = [
            "Id": .string(info.id), "Names": [.string("/" + info.name)], "Image": .string(info.image),
            "ImageID": .string(info.imageID), "Command": .string(commandLine),
            "Created": .integer(info.createdAt.seconds), "Ports": .array(portList),
            "Labels": .labels(info.shownLabels),
            "State": .string(isRestarting ? "restarting" : info.state.rawValue), "Status": .string(status),
            "HostConfig": host,
            "NetworkSettings": ["Networks": networks], "Mounts": .array(shownMounts),
        ]
        if let sizeBytes {
            members["SizeRw"] = .integer(sizeBytes.written)
            members["SizeRootFs"] = .integer(sizeBytes.written + min(sizeBytes.image, .max - sizeBytes.written))
        }
        return members
    }

    /// Words with spaces in them in quotation marks, as Docker prints a command.
    private var commandLine: String {
        info.arguments.map { $0.contains(" ") ? "'\($0)'" : $0 }.joined(separator: " ")
    }

    private func age(_ time: Timestamp?) -> String { Age.text(now - (time ?? now)) }

    private var status: String {
        if isRestarting { return "Restarting (\(info.exitCode ?? 0)) \(age(info.finishedAt)) ago" }
        switch info.state {
        case .created: return "Created"
        case .paused: return "Up \(age(info.startedAt)) (Paused)"
        case .exited: return "Exited (\(info.exitCode ?? 0)) \(age(info.finishedAt)) ago"
        case .running:
            switch info.health {
            case .none: return "Up \(age(info.startedAt))"
            case .starting: return "Up \(age(info.startedAt)) (health: starting)"
            case .healthy, .unhealthy: return "Up \(age(info.startedAt)) (\(info.health.rawValue))"
            }
        }
    }

    // MARK: docker inspect

    /// - Parameter dataDirectory: swarmd's; the container's own files are under it.
    func detail(dataDirectory: String) -> JSONValue {
        let files = "\(dataDirectory)/containers/\(info.id)"
        let writesJSON = LogDriver(name: info.request?.logDriver ?? "") == .jsonFile
        let logPath = writesJSON ? files + "/" + LogDriver.jsonFileName(containerID: info.id) : ""
        let execs: JSONValue = info.execIDs.isEmpty ? .null : .strings(info.execIDs)
        var members: JSONValue = [
            "Id": .string(info.id), "Created": .time(info.createdAt),
            "Path": .string(info.arguments.first ?? ""),
            "Args": .strings(Array(info.arguments.dropFirst())), "State": state,
            "Image": .string(info.imageID), "ResolvConfPath": .string(files + "/resolv.conf"),
            "HostnamePath": .string(files + "/hostname"), "HostsPath": .string(files + "/hosts"),
            "LogPath": .string(logPath), "Name": .string("/" + info.name),
            "RestartCount": .integer(Int64(standalone?.restartCount ?? 0)),
            "Driver": "overlayfs", "Platform": "linux", "MountLabel": "", "ProcessLabel": "",
            "AppArmorProfile": .string(info.appArmorProfile), "ExecIDs": execs, "HostConfig": hostConfiguration,
            "GraphDriver": ["Data": .null, "Name": "overlayfs"],
        ]
        if let sizeBytes {
            members["SizeRw"] = .integer(sizeBytes.written)
            members["SizeRootFs"] = .integer(sizeBytes.written + min(sizeBytes.image, .max - sizeBytes.written))
        }
        members["Mounts"] = .array(shownMounts)
        members["Config"] = configuration
        members["NetworkSettings"] = networkSettings
        return members
    }

    private var state: JSONValue {
        let isUp = info.state == .running || info.state == .paused
        var members: JSONValue = [
            "Status": .string(isRestarting ? "restarting" : info.state.rawValue),
            "Running": .bool(isUp || isRestarting),
            "Paused": .bool(info.state == .paused), "Restarting": .bool(isRestarting),
            "OOMKilled": .bool(info.oomKilled),
            "Dead": false, "Pid": .integer(Int64(isUp ? info.pid ?? 0 : 0)),
            "ExitCode": .integer(Int64(info.exitCode ?? 0)), "Error": .string(standalone?.startFailure ?? ""),
            "StartedAt": .time(info.startedAt),
            "FinishedAt": .time(info.finishedAt),
        ]
        if info.health != .none {
            let log = info.healthChecks.map { check -> JSONValue in
                [
                    "Start": .time(check.start), "End": .time(check.end),
                    "ExitCode": .integer(Int64(check.exitCode)), "Output": .string(check.output),
                ]
            }
            members["Health"] = [
                "Status": .string(info.health.rawValue), "FailingStreak": .integer(Int64(info.failingStreak)),
                "Log": .array(log),
            ]
        }
        return members
    }

    private var configuration: JSONValue {
        var members: JSONValue = [
            "Hostname": .string(spec?.hostname ?? String(info.id.prefix(12))),
            "Domainname": .string(standalone?.domainname ?? ""),
            "User": .string(spec?.user ?? ""), "AttachStdin": .bool(standalone?.attachesStdin ?? false),
            "AttachStdout": .bool(standalone?.attachesStdout ?? false),
            "AttachStderr": .bool(standalone?.attachesStderr ?? false),
        ]
        if !declaredPorts.isEmpty {
            members["ExposedPorts"] = JSONValue(declaredPorts.map { ($0, [:] as JSONValue) })
        }
        members["Tty"] = .bool(spec?.tty ?? false)
        members["OpenStdin"] = .bool(spec?.openStdin ?? false)
        members["StdinOnce"] = .bool(standalone?.closesStdinWithClient ?? false)
        members["Env"] = .strings(environment)
        members["Cmd"] = .strings(spec?.args ?? info.arguments)
        if let check = spec?.healthcheck { members["Healthcheck"] = .value(check) }
        members["Image"] = .string(info.image)
        let volumes = standalone?.volumes ?? []
        members["Volumes"] = volumes.isEmpty ? .null : JSONValue(volumes.map { ($0, [:] as JSONValue) })
        members["WorkingDir"] = .string(info.workingDirectory)
        members["Entrypoint"] = .strings(spec?.command)
        if let mac = standalone?.host?.wantedMAC { members["MacAddress"] = .string(mac.description) }
        members["OnBuild"] = .null
        members["Labels"] = .labels(info.shownLabels)
        if let signal = spec?.stopSignal, !signal.isEmpty { members["StopSignal"] = .string(signal) }
        if let timeout = standalone?.stopTimeout { members["StopTimeout"] = .integer(Int64(timeout)) }
        return members
    }

    /// What was asked for and then what the image adds, without what every process is given.
    private var environment: [String] {
        let own = spec?.env ?? []
        let taken = Set(own.map { $0.prefix { $0 != "=" } } + ["HOSTNAME", "TERM"])
        return own + info.environment.filter { !taken.contains($0.prefix { $0 != "=" }) }
    }

    /// Docker leaves out those of `--tmpfs`, which the host's configuration has.
    private var shownMounts: [JSONValue] {
        let temporary = Set((standalone?.host?.tmpfs ?? [:]).keys.map(ContainerPath.normalized))
        return info.mounts.filter { $0.type != "tmpfs" || !temporary.contains($0.destination) }.map(mount)
    }

    private func mount(_ mount: ContainerMount) -> JSONValue {
        let isVolume = mount.type == "volume"
        var members: JSONValue = ["Type": .string(mount.type)]
        if isVolume { members["Name"] = .string(mount.name) }
        members["Source"] = .string(mount.source)
        members["Destination"] = .string(mount.destination)
        if isVolume { members["Driver"] = .string(mount.driver ?? "local") }
        members["Mode"] = .string(isVolume ? "z" : "")
        members["RW"] = .bool(mount.isWritable)
        members["Propagation"] = .string(mount.propagation)
        return members
    }

    // MARK: Network

    var networkMode: String {
        if let standalone { return standalone.networkMode }
        return switch info.request?.network {
        case .host: "host"
        case .some(.none): "none"
        case .namespace, nil: "default"
        }
    }

    private var networks: JSONValue {
        var result: JSONValue = [:]
        if let standalone {
            if case .host? = info.request?.network {
                result["host"] = self.endpoint(nil, name: "host")
            }
            if standalone.isOnNone {
                result["none"] = self.endpoint(nil, name: "none")
            }
            for endpoint in standalone.endpoints {
                result[endpoint.networkName] = self.endpoint(endpoint, name: endpoint.networkName)
            }
        }
        if standalone == nil, info.localAddress != nil {
            result["bridge"] = self.endpoint(nil, name: "bridge", at: taskAddress)
        }
        let isUp = info.state == .running || info.state == .paused
        for attachment in task?.networksAttachments ?? [] {
            guard let address = attachment.addresses?.first else { continue }
            let ipv6 = attachment.network.ipv6Mapping?.interfaceAddress(for: address.address)
            result[attachment.network.spec.name] = [
                "IPAMConfig": ["IPv4Address": .string(address.address.description)], "Links": .null,
                "Aliases": .strings(attachment.aliases), "NetworkID": .string(attachment.network.id),
                "EndpointID": .string(isUp ? info.id : ""), "Gateway": "",
                "IPAddress": .string(address.address.description),
                "IPPrefixLen": .integer(Int64(address.prefixLength)), "IPv6Gateway": "",
                "GlobalIPv6Address": .string(ipv6?.address.description ?? ""),
                "GlobalIPv6PrefixLen": .integer(Int64(ipv6?.prefixLength ?? 0)),
                "MacAddress": .string(MACAddress(derivedFrom: address.address).description),
                "DriverOpts": .null,
            ]
        }
        return result
    }

    /// A task's address on the node-local network, which it has when it joins no other.
    private var taskAddress: IPv4Subnet? {
        guard let bridge = local.first, info.state == .running || info.state == .paused else { return nil }
        return info.localAddress.map { IPv4Subnet($0, prefixLength: bridge.subnet.prefixLength) }
    }

    /// A user may have chosen it on a network of this node.
    private func gateway(_ endpoint: StandaloneEndpoint?, _ address: IPv4Subnet) -> IPv4Address {
        local.first { $0.id == endpoint?.networkID }?.gateway ?? address.network.advanced(by: 1)
    }

    private func endpoint(
        _ endpoint: StandaloneEndpoint?, name: String, at given: IPv4Subnet? = nil
    ) -> JSONValue {
        let isUp = info.state == .running || info.state == .paused
        let address = isUp ? given ?? endpoint?.address : nil
        var aliases: [String]?
        if let endpoint, endpoint.networkName != "bridge" {
            // Its own identifier is one of its names as soon as it has joined.
            let own = info.startedAt == nil ? [] : [String(info.id.prefix(12))]
            aliases = own.isEmpty && endpoint.aliases.isEmpty ? nil : endpoint.aliases + own
        }
        var members: JSONValue = [
            "IPAMConfig": .null, "Links": .strings(endpoint?.links), "Aliases": .strings(aliases),
        ]
        var addressing: JSONValue = [:]
        if let wanted = endpoint?.wantedAddress { addressing["IPv4Address"] = .string(wanted.description) }
        if let wanted = endpoint?.wantedIPv6Address { addressing["IPv6Address"] = .string(wanted.description) }
        if let others = endpoint?.linkLocalAddresses { addressing["LinkLocalIPs"] = .strings(others) }
        if !addressing.members.isEmpty { members["IPAMConfig"] = addressing }
        let mac = endpoint?.wantedMAC ?? address.map { MACAddress(derivedFrom: $0.address) }
        members["MacAddress"] = .string(mac?.description ?? "")
        members["DriverOpts"] = endpoint?.driverOptions.map { .labels($0) } ?? .null
        members["NetworkID"] = .string(endpoint?.networkID ?? PredefinedNetwork.identifier(of: name))
        members["EndpointID"] = .string(isUp ? info.id : "")
        members["Gateway"] = .string(address.map { gateway(endpoint, $0).description } ?? "")
        members["IPAddress"] = .string(address?.address.description ?? "")
        members["IPPrefixLen"] = .integer(Int64(address?.prefixLength ?? 0))
        let ipv6 = isUp ? endpoint?.ipv6Address : nil
        var ipv6Gateway: IPv6Address?
        if let address, let ipv6 {
            ipv6Gateway = IPv6Mapping(ipv4: address, ipv6: ipv6).address(for: gateway(endpoint, address))
        }
        members["IPv6Gateway"] = .string(ipv6Gateway?.description ?? "")
        members["GlobalIPv6Address"] = .string(ipv6?.address.description ?? "")
        members["GlobalIPv6PrefixLen"] = .integer(Int64(ipv6?.prefixLength ?? 0))
        members["DNSNames"] = .strings(aliases.map { [info.name] + $0 })
        return members
    }

    /// Whether it runs on a network where ports count: not on an internal one, and not on a LAN of its own.
    private var hasPorts: Bool {
        guard info.state == .running || info.state == .paused else { return false }
        guard let standalone else {
            guard case .namespace? = info.request?.network else { return false }
            // Tasks that join no overlay are on the node's own network.
            let networks = task?.networksAttachments ?? []
            return networks.isEmpty || networks.contains { $0.network.spec.isInternal != true }
        }
        return standalone.endpoints.contains { endpoint in
            let network = local.first { $0.id == endpoint.networkID }
            return !endpoint.isInternal && network?.driver != "macvlan"
        }
    }

    /// Those that are open on this node.
    private var standalonePorts: [PortBinding] {
        hasPorts ? (standalone?.ports ?? []).filter { $0.assignedPort != nil } : []
    }

    /// `80/tcp`: what it or its image says to listen on.
    private var declaredPorts: [String] { ContainerPortRange.singlePorts(standalone?.exposedPorts ?? info.imagePorts) }

    /// Those of them that others can reach; the ones that are open on this node, too.
    private var exposedPorts: [String] { hasPorts ? declaredPorts : [] }

    private var networkSettings: JSONValue {
        var ports: [(String, JSONValue)] = exposedPorts.map { ($0, .null) }
        for key in Set(standalonePorts.map(\.name)).sorted() {
            let bindings: [JSONValue] = standalonePorts.filter { $0.name == key }.map { port in
                [
                    "HostIp": .string(port.openAddress.isEmpty ? "0.0.0.0" : port.openAddress),
                    "HostPort": .string(String(port.assignedPort ?? 0)),
                ]
            }
            ports.append((key, .array(bindings)))
        }
        for port in hostPorts {
            let binding: JSONValue = ["HostIp": "0.0.0.0", "HostPort": .string(String(port.publishedPort ?? 0))]
            ports.append((Self.name(port), [binding]))
        }
        var path = ""
        if case .namespace(let namespace)? = info.request?.network { path = namespace }
        let bridge = onBridge
        let (gateway, address) = (bridge?.network.advanced(by: 1).description, bridge?.address)
        let mac = address.map { bridgeEndpoint?.wantedMAC ?? MACAddress(derivedFrom: $0) }?.description
        let isUp = info.state == .running || info.state == .paused
        return [
            "Bridge": "", "SandboxID": .string(isUp ? info.id : ""), "HairpinMode": false,
            "LinkLocalIPv6Address": "", "LinkLocalIPv6PrefixLen": 0, "Ports": JSONValue(ports),
            "SandboxKey": .string(path), "SecondaryIPAddresses": .null, "SecondaryIPv6Addresses": .null,
            "EndpointID": .string(bridge == nil ? "" : info.id), "Gateway": .string(gateway ?? ""),
            "GlobalIPv6Address": "", "GlobalIPv6PrefixLen": 0, "IPAddress": .string(address?.description ?? ""),
            "IPPrefixLen": .integer(Int64(bridge?.prefixLength ?? 0)), "IPv6Gateway": "",
            "MacAddress": .string(mac ?? ""), "Networks": networks,
        ]
    }

    /// Its address on the predefined network `bridge`, which older clients look for in its own fields.
    private var onBridge: IPv4Subnet? {
        guard info.state == .running || info.state == .paused else { return nil }
        return bridgeEndpoint?.address ?? taskAddress
    }

    private var bridgeEndpoint: StandaloneEndpoint? { standalone?.endpoints.first { $0.networkName == "bridge" } }

    /// Ports that belong to this container alone; those of the routing mesh belong to the service.
    private var hostPorts: [PortConfig] {
        guard info.state == .running else { return [] }
        // The node has opened them under numbers of its own where none was asked for.
        let ports = task?.status.portStatus.ports ?? task?.endpoint?.ports ?? []
        return ports.filter { $0.publishMode == "host" && ($0.publishedPort ?? 0) != 0 }
    }

    private static func name(_ port: PortConfig) -> String { "\(port.targetPort ?? 0)/\(port.effectiveProtocol)" }

    private var portList: [JSONValue] {
        let open = Set(standalonePorts.map(\.name) + hostPorts.map(Self.name))
        let closed = exposedPorts.filter { !open.contains($0) }.compactMap { name -> JSONValue? in
            let parts = name.split(separator: "/")
            guard parts.count == 2, let number = Int64(parts[0]) else { return nil }
            return ["PrivatePort": .integer(number), "Type": .string(String(parts[1]))]
        }
        let published = standalonePorts.map { port -> JSONValue in
            [
                "IP": .string(port.openAddress.isEmpty ? "0.0.0.0" : port.openAddress),
                "PrivatePort": .integer(Int64(port.containerPort)),
                "PublicPort": .integer(Int64(port.assignedPort ?? 0)), "Type": .string(port.transport),
            ]
        }
        let ofTask = hostPorts.map { port -> JSONValue in
            [
                "IP": "0.0.0.0", "PrivatePort": .integer(Int64(port.targetPort ?? 0)),
                "PublicPort": .integer(Int64(port.publishedPort ?? 0)),
                "Type": .string(port.effectiveProtocol),
            ]
        }
        return closed + published + ofTask
    }
}

extension PortBinding {
    /// `80/tcp`.
    var name: String { "\(containerPort)/\(transport)" }
}
