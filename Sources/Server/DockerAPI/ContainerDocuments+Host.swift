import Ports
import SwarmCore
import SwarmModel

/// `HostConfig` of `docker inspect`: what the container was asked to be on this machine.
extension ContainerDocuments {
    /// `name:address`, as `--add-host` takes them.
    private var extraHosts: [String]? {
        spec?.hosts?.flatMap { entry in
            let words = entry.split(separator: " ")
            return words.dropFirst().map { "\($0):\(words[0])" }
        }
    }

    /// In Docker's order, which clients print.
    var hostConfiguration: JSONValue {
        let isPrivileged = info.request?.isPrivileged ?? false
        let memory = host.sharedMemoryBytes > 0 ? host.sharedMemoryBytes : HostSettings.sharedMemoryBytesDefault
        var members: JSONValue = [
            "Binds": binds, "ContainerIDFile": "", "LogConfig": logConfiguration,
            "NetworkMode": .string(networkMode), "PortBindings": portBindings,
            "RestartPolicy": restartPolicy, "AutoRemove": .bool(standalone?.removesItself ?? false),
            "VolumeDriver": .string(host.volumeDriver ?? ""), "VolumesFrom": Self.list(host.volumesFrom),
            "CapAdd": .strings(spec?.capabilityAdd), "CapDrop": .strings(spec?.capabilityDrop),
            "CgroupnsMode": .string(host.controlGroupMode ?? "host"),
            "Dns": .strings(spec?.dnsConfig?.nameservers?.filter(DockerForm.isAddress)),
            "DnsOptions": .strings(spec?.dnsConfig?.options), "DnsSearch": .strings(spec?.dnsConfig?.search),
            "ExtraHosts": .strings(extraHosts), "GroupAdd": .strings(spec?.groups),
            "IpcMode": .string(host.ipcMode.isEmpty ? "private" : host.ipcMode), "Cgroup": "",
            "Links": Self.list(host.links.map { "/\($0.containerName):/\(info.name)/\($0.alias)" }),
            "OomScoreAdj": .integer(spec?.oomScoreAdj ?? 0), "PidMode": .string(host.pidMode),
            "Privileged": .bool(isPrivileged), "PublishAllPorts": false,
            "ReadonlyRootfs": .bool(spec?.readOnly ?? false), "SecurityOpt": .strings(host.securityOptions),
            "UTSMode": .string(host.utsMode), "UsernsMode": "", "ShmSize": .integer(memory),
        ]
        if let sysctls = spec?.sysctls, !sysctls.isEmpty { members["Sysctls"] = .labels(sysctls) }
        if let tmpfs = host.tmpfs { members["Tmpfs"] = .labels(tmpfs) }
        members["Runtime"] = .string(info.runtime)
        members["ConsoleSize"] = .array((host.consoleSize ?? [0, 0]).map { .integer(Int64($0)) })
        members["Isolation"] = .string(spec?.isolation ?? "default")
        for (name, value) in resources { members[name] = value }
        if let mounts = standalone == nil ? spec?.mounts : standalone?.mounts, !mounts.isEmpty {
            members["Mounts"] = .array(mounts.map { .value($0) })
        }
        members["MaskedPaths"] = .strings(host.maskedPaths ?? (isPrivileged ? nil : GuardedPaths.masked))
        members["ReadonlyPaths"] = .strings(host.readonlyPaths ?? (isPrivileged ? nil : GuardedPaths.readonly))
        if let annotations = host.annotations { members["Annotations"] = .labels(annotations) }
        // Absent, it was left to the daemon.
        if let runsInit = spec?.initProcess { members["Init"] = .bool(runsInit) }
        return members
    }

    private var resources: [(String, JSONValue)] {
        let limits = info.request?.limits
        let (memory, swap) = (limits?.memoryBytes ?? 0, info.request?.swapBytes ?? 0)
        // Null was never limited, 0 is so no more.
        let pids = limits?.pids ?? 0
        let pidsLimit: JSONValue = pids == 0 ? .null : .integer(max(pids, 0))
        let ulimits = (spec?.ulimits ?? []).map { limit -> JSONValue in
            ["Name": .string(limit.name), "Hard": .integer(limit.hard), "Soft": .integer(limit.soft)]
        }
        let (weight, period, quota) = (host.blockWeight ?? 0, host.cpuPeriod ?? 0, host.cpuQuota ?? 0)
        let (parent, isKept) = (host.controlGroupParent ?? "", host.isKeptWithoutMemory ?? false)
        let swappiness: JSONValue = host.swappiness.map { .integer($0) } ?? .null
        return [
            ("CpuShares", .integer(host.cpuShares)), ("Memory", .integer(memory)),
            ("NanoCpus", .integer(limits?.nanoCPUs ?? 0)), ("CgroupParent", .string(parent)),
            ("BlkioWeight", .integer(weight)), ("BlkioWeightDevice", .null),
            ("BlkioDeviceReadBps", rates(.readBytes)), ("BlkioDeviceWriteBps", rates(.writtenBytes)),
            ("BlkioDeviceReadIOps", rates(.reads)), ("BlkioDeviceWriteIOps", rates(.writes)),
            ("CpuPeriod", .integer(period)), ("CpuQuota", .integer(quota)),
            ("CpuRealtimePeriod", 0), ("CpuRealtimeRuntime", 0), ("CpusetCpus", .string(host.processors)),
            ("CpusetMems", .string(host.memoryNodes)), ("Devices", devices),
            ("DeviceCgroupRules", Self.list(host.deviceRules)), ("DeviceRequests", host.shownDeviceRequests),
            ("MemoryReservation", .integer(info.request?.reservations?.memoryBytes ?? 0)),
            ("MemorySwap", .integer(swap)), ("MemorySwappiness", swappiness), ("OomKillDisable", .bool(isKept)),
            ("PidsLimit", pidsLimit),
            ("Ulimits", .array(ulimits)), ("CpuCount", 0), ("CpuPercent", 0), ("IOMaximumIOps", 0),
            ("IOMaximumBandwidth", 0),
        ]
    }

    /// Docker has null for what nobody asked for.
    private static func list(_ texts: [String]) -> JSONValue { texts.isEmpty ? .null : .strings(texts) }

    private var host: HostSettings { info.request?.host ?? HostSettings() }

    private var devices: JSONValue {
        guard !host.devices.isEmpty else { return .null }
        return .array(
            host.devices.map { device in
                [
                    "PathOnHost": .string(device.hostPath), "PathInContainer": .string(device.containerPath),
                    "CgroupPermissions": .string(device.access),
                ]
            })
    }

    private func rates(_ kind: DiskLimit.Kind) -> JSONValue {
        let limits = (host.diskLimits ?? []).filter { $0.kind == kind }
        return limits.isEmpty ? .null : .array(limits.map { ["Path": .string($0.path), "Rate": .integer($0.rate)] })
    }

    private var logConfiguration: JSONValue {
        let driver = info.request?.logDriver ?? ""
        return [
            "Type": .string(driver.isEmpty ? "json-file" : driver),
            "Config": .labels(info.request?.logOptions),
        ]
    }

    private var restartPolicy: JSONValue {
        let rule = standalone?.restart
        return [
            "Name": .string(rule?.name.rawValue ?? ""),
            "MaximumRetryCount": .integer(Int64(rule?.maximumRetries ?? 0)),
        ]
    }

    private var binds: JSONValue {
        guard let binds = standalone?.binds, !binds.isEmpty else { return .null }
        return .strings(binds)
    }

    private var portBindings: JSONValue {
        var members: [String: JSONValue] = [:]
        let ports = standalone?.ports ?? []
        for key in Set(ports.map(\.name)) {
            members[key] = .array(
                ports.filter { $0.name == key }.map { port in
                    [
                        "HostIp": .string(port.hostAddress),
                        "HostPort": .string(port.hostPort == 0 ? "" : String(port.hostPort)),
                    ]
                })
        }
        return JSONValue(sorted: members)
    }
}
