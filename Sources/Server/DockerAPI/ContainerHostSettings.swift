import APITypes
import Ports
import SwarmCore
import SwarmModel

/// What a container has in common with this machine and with others: modes, devices, links, volumes.
extension ContainerCreation {
    func hostSettings(_ host: ContainerBody.Host) throws(SwarmError) -> HostSettings {
        var settings = HostSettings()
        settings.pidMode = try Self.mode(host.PidMode, "PID", ["host", "private"])
        settings.ipcMode = try Self.mode(host.IpcMode, "IPC", ["host", "private", "shareable", "none"])
        settings.utsMode = try Self.mode(host.UTSMode, "UTS", ["host"])
        guard settings.utsMode != "host" || (body.Hostname ?? "").isEmpty else {
            throw SwarmError(.invalidArgument, "conflicting options: hostname and the UTS mode")
        }
        settings.sharedMemoryBytes = try Self.natural(host.ShmSize, "SHM size can not be less than 0")
        settings.runtime = host.Runtime.flatMap { $0.isEmpty ? nil : $0 }
        settings.swapBytes = try Self.swap(host)
        try Self.addShares(host, to: &settings)
        settings.devices = try (host.Devices ?? []).map { device throws(SwarmError) in
            let path = device.PathOnHost ?? ""
            let access = device.CgroupPermissions.flatMap { $0.isEmpty ? nil : $0 } ?? "rwm"
            guard access.allSatisfy({ "rwm".contains($0) }), Set(access).count == access.count else {
                throw SwarmError(.invalidArgument, "invalid device mode: \(access)")
            }
            let target = device.PathInContainer.flatMap { $0.isEmpty ? nil : $0 } ?? path
            return DeviceMapping(hostPath: path, containerPath: target, access: access)
        }
        settings.deviceRules = host.DeviceCgroupRules ?? []
        settings.volumesFrom = host.VolumesFrom ?? []
        settings.links = links
        settings.tmpfs = host.Tmpfs.flatMap { $0.isEmpty ? nil : $0 }
        settings.securityOptions = host.SecurityOpt.flatMap { $0.isEmpty ? nil : $0 }
        (settings.maskedPaths, settings.readonlyPaths) = (host.MaskedPaths, host.ReadonlyPaths)
        settings.volumeDriver = host.VolumeDriver
        settings.annotations = host.Annotations.flatMap { $0.isEmpty ? nil : $0 }
        guard settings.annotations?[""] == nil else {
            throw SwarmError(
                .invalidArgument, "invalid Annotations: the empty string is not permitted as an annotation key")
        }
        settings.controlGroupMode = host.CgroupnsMode.flatMap { $0.isEmpty ? nil : $0 }
        guard ["host", "private"].contains(settings.controlGroupMode ?? "host") else {
            throw SwarmError(.invalidArgument, "invalid cgroup namespace mode: \(host.CgroupnsMode ?? "")")
        }
        settings.consoleSize = host.ConsoleSize.flatMap { $0.count == 2 && $0.allSatisfy { $0 > 0 } ? $0 : nil }
        try settings.addDeviceRequests(host.DeviceRequests ?? [])
        return settings
    }

    /// Also `container:<id>` where another's can be joined, which is everything but a host name.
    private static func mode(_ text: String?, _ name: String, _ known: [String]) throws(SwarmError) -> String {
        let mode = text ?? ""
        let isPartner = name != "UTS" && HostSettings.partner(mode).map { !$0.isEmpty } == true
        guard mode.isEmpty || known.contains(mode) || isPartner else {
            throw SwarmError(.invalidArgument, "invalid \(name) mode: \(mode)")
        }
        return mode
    }

    /// Of the network that `--network` names; older clients say it of the container as a whole.
    func wantedMAC(_ mode: String) throws(SwarmError) -> MACAddress? {
        let asked = body.NetworkingConfig?.EndpointsConfig ?? [:]
        let names = asked.keys.sorted().filter { name in
            name == mode || (mode == "default" && name == "bridge") || name.hasPrefix("container:")
        }
        let texts = [body.MacAddress] + names.map { (asked[$0] ?? nil)?.MacAddress }
        guard let mac = try Self.mac(texts.compactMap { $0 }.first { !$0.isEmpty }) else { return nil }
        guard mode != "host", !mode.hasPrefix("container:") else {
            throw SwarmError(.invalidArgument, "conflicting options: mac-address and the network mode")
        }
        return mac
    }

    /// Whether the network is one that a user has made: only there links are names, and may come before who bears them.
    static func isUserDefined(_ mode: String?) -> Bool {
        let mode = mode ?? ""
        return !["", "default", "bridge", "host", "none"].contains(mode) && !mode.hasPrefix("container:")
    }

    /// - Returns: nil for none.
    static func checkedLinks(_ asked: [String]?) throws(SwarmError) -> [String]? {
        guard let asked, !asked.isEmpty else { return nil }
        for link in asked where ContainerLink.parse(link) == nil {
            throw SwarmError(.invalidArgument, "bad format for links: \(link)")
        }
        return asked
    }

    /// Of either family: they are only shown.
    /// - Returns: nil for none.
    static func linkLocalAddresses(_ asked: [String]?) throws(SwarmError) -> [String]? {
        guard let asked, !asked.isEmpty else { return nil }
        for text in asked {
            let isSixth = text.contains(":") && text.allSatisfy { $0 == ":" || $0 == "." || $0.isHexDigit }
            guard isSixth || IPv4Address(text) != nil else {
                throw SwarmError(.invalidArgument, "invalid link-local IP address: \(text)")
            }
        }
        return asked
    }

    static func natural(_ number: Int64?, _ refusal: String) throws(SwarmError) -> Int64 {
        guard let number, number < 0 else { return number ?? 0 }
        throw SwarmError(.invalidArgument, refusal)
    }

    /// `0-2,4`.
    static func numbers(_ text: String?, _ name: String) throws(SwarmError) -> String {
        let text = text ?? ""
        let isValid = text.isEmpty || text.split(separator: ",", omittingEmptySubsequences: false).allSatisfy { part in
            let words = part.split(separator: "-", omittingEmptySubsequences: false)
            let ends = words.compactMap { UInt16($0) }
            return (1...2).contains(words.count) && ends.count == words.count && ends == ends.sorted()
        }
        guard isValid else {
            throw SwarmError(.invalidArgument, "Invalid value \(text) for cpuset \(name)")
        }
        return text
    }

    /// - Parameter isUpdate: its memory may have a limit already.
    static func swap(_ host: ContainerBody.Host, isUpdate: Bool = false) throws(SwarmError) -> Int64 {
        let (swap, memory) = (host.MemorySwap ?? 0, host.Memory ?? 0)
        if swap > 0, memory == 0, !isUpdate {
            throw SwarmError(
                .invalidArgument, "You should always set the Memory limit when using Memoryswap limit, see usage")
        }
        if swap > 0, swap < memory {
            throw SwarmError(
                .invalidArgument, "Minimum memoryswap limit should be larger than memory limit, see usage")
        }
        return max(swap, -1)
    }
}

extension ContainerBody {
    /// What an image can say of it.
    var imageConfiguration: ImageConfiguration {
        var image = ImageConfiguration()
        (image.user, image.workingDir, image.stopSignal) = (User, WorkingDir, StopSignal)
        (image.env, image.cmd, image.entrypoint, image.labels) = (Env, Cmd, Entrypoint, Labels)
        (image.exposedPorts, image.volumes, image.healthcheck) = (ExposedPorts, Volumes, Healthcheck)
        return image
    }
}

/// Other containers that a new one names.
extension EngineRoutes {
    /// Puts their identifiers in the place of names, which may change, and takes over what they lend.
    func findPartners(of creation: inout ContainerCreation) async throws {
        guard var host = creation.body.HostConfig else { return }
        // Never as "not found": clients take that for the image, pull it and ask again.
        func find(_ name: String) async throws -> ContainerInfo {
            do {
                return try await LocalVisibility(.daemon, node).container(name)
            } catch let error as SwarmError where error.code == .notFound {
                throw SwarmError(.invalidArgument, "could not get container for \(name): \(error.message)")
            }
        }
        func identified(_ mode: String?) async throws -> String? {
            guard let mode, let partner = HostSettings.partner(mode) else { return mode }
            return "container:" + (try await find(partner)).id
        }
        host.NetworkMode = try await identified(host.NetworkMode)
        host.PidMode = try await identified(host.PidMode)
        host.IpcMode = try await identified(host.IpcMode)
        creation.body.HostConfig = host

        let endpoints = creation.body.NetworkingConfig?.EndpointsConfig ?? [:]
        let ofContainer = ContainerCreation.isUserDefined(host.NetworkMode) ? [] : host.Links ?? []
        let links = ofContainer + ["bridge", "default"].flatMap { (endpoints[$0] ?? nil)?.Links ?? [] }
        for text in links {
            guard let link = ContainerLink.parse(text) else {
                throw SwarmError(.invalidArgument, "bad format for links: \(text)")
            }
            let target = try await find(link.name)
            creation.links.append(
                ContainerLink(containerID: target.id, containerName: target.name, alias: link.alias))
        }
        var inherited: [String: Mount] = [:]
        for text in host.VolumesFrom ?? [] {
            let parts = text.split(separator: ":", maxSplits: 1).map(String.init)
            let mode = parts.count > 1 ? parts[1] : "rw"
            guard let name = parts.first, ["ro", "rw", "z", "Z", "nocopy"].contains(mode) else {
                throw SwarmError(.invalidArgument, "invalid volumes-from specification: '\(text)'")
            }
            for mount in try await find(name).mounts where mount.type != "tmpfs" {
                inherited[ContainerPath.normalized(mount.destination)] = Self.lent(mount, isReadOnly: mode == "ro")
            }
        }
        creation.inherited = inherited.sorted { $0.key < $1.key }.map(\.value)
    }

    private static func lent(_ mount: ContainerMount, isReadOnly: Bool) -> Mount {
        let isBind = mount.type == "bind"
        var lent = Mount(type: mount.type, source: isBind ? mount.source : mount.name, target: mount.destination)
        if isReadOnly || !mount.isWritable { lent.readOnly = true }
        if isBind, !mount.propagation.isEmpty { lent.bindOptions = BindOptions(propagation: mount.propagation) }
        // As in Docker, a volume from another container is not seeded from this container's image.
        if !isBind { lent.volumeOptions = VolumeOptions(noCopy: true) }
        if !isBind, let part = mount.part, part.hasPrefix(mount.source + "/") {
            lent.volumeOptions?.subpath = String(part.dropFirst(mount.source.count + 1))
        }
        return lent
    }
}
