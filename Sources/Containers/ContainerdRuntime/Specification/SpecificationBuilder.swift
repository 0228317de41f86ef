import Glibc
import HostSystem
import Ports
import SwarmCore
import SwarmModel

/// Docker's default container, with what the task asks for on top; pure, so that it can be compared as a
/// value.
struct SpecificationBuilder {
    var request: ContainerRequest
    var image: ImageConfiguration
    var user: OCISpecification.User
    /// Under this cgroup, on every hierarchy.
    var cgroupParent: String
    /// Directory of the container's own `hosts`, `hostname` and `resolv.conf`.
    var directory: String
    var usesCgroupV2: Bool
    /// Mounts the task asked for, sources resolved to paths of this node.
    var taskMounts: [OCISpecification.Mount]
    /// The targets of those that are anonymous volumes.
    var anonymousTargets: Set<String> = []
    /// What the container is given of this machine's devices, with the rules that let it use them.
    var devices = GatheredDevices()
    /// Directory of what containers share: `<id>/shm`, `<id>/pid`, `<id>/ipc`, `<id>/net`.
    var sharedDirectory = ""
    /// This node's program that reaps orphans, for `--init`.
    var initProgram = InitProgram.path
    /// Whether the kernel counts swap; a limit on what it does not count would fail the container.
    var limitsSwap = true
    var hasAppArmor = false

    static let defaultPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
    static let defaultCapabilities = [
        "CAP_CHOWN", "CAP_DAC_OVERRIDE", "CAP_FSETID", "CAP_FOWNER", "CAP_MKNOD", "CAP_NET_RAW", "CAP_SETGID",
        "CAP_SETUID", "CAP_SETFCAP", "CAP_SETPCAP", "CAP_NET_BIND_SERVICE", "CAP_SYS_CHROOT", "CAP_KILL",
        "CAP_AUDIT_WRITE",
    ]
    private static let initTarget = "/sbin/docker-init"

    private var spec: ContainerSpec { request.spec }
    /// Whose network it joins.
    private var networkPartner: String? { request.standalone.flatMap { HostSettings.partner($0.networkMode) } }
    /// What it joins has its settings already, and may be this machine's.
    private var hasOwnNetwork: Bool { request.network != .host && networkPartner == nil }
    private var host: HostSettings { request.host }
    /// Docker's rule: the task's host name, or the short container id.
    var hostname: String { spec.hostname ?? String(request.id.prefix(12)) }

    func build() throws(SwarmError) -> OCISpecification {
        let arguments = try arguments()
        let filter = try systemCallFilter()
        let isPrivileged = request.isPrivileged
        let capabilities = isPrivileged ? Self.everyCapability : capabilitySet()
        var process = OCISpecification.Process(
            terminal: spec.tty == true ? true : nil, user: user, args: arguments, env: environment(),
            cwd: workingDirectory,
            capabilities: .init(granting: capabilities),
            rlimits: resourceLimits(), noNewPrivileges: spec.privileges?.noNewPrivileges,
            oomScoreAdj: spec.oomScoreAdj ?? 0)
        if hasAppArmor {
            process.apparmorProfile = AppArmorProfile.name(for: spec.privileges?.appArmor, isPrivileged: isPrivileged)
        }
        if let size = host.consoleSize, spec.tty == true {
            process.consoleSize = .init(height: size[0], width: size[1])
        }
        return OCISpecification(
            process: process, root: .init(readonly: spec.readOnly == true ? true : nil),
            // Who shares this machine's name cannot be given another.
            hostname: host.utsMode == "host" ? nil : hostname, annotations: host.annotations,
            mounts: mounts(), linux: linux(filter))
    }

    /// The image's entrypoint and command, overridden by the task's: an entrypoint of its own drops the
    /// image's command.
    func arguments() throws(SwarmError) -> [String] {
        let entrypoint = spec.command ?? image.entrypoint ?? []
        let command = spec.args ?? (spec.command == nil ? image.cmd ?? [] : [])
        let arguments = entrypoint + command
        guard !arguments.isEmpty else {
            throw SwarmError(
                .invalidArgument, "No command specified: the image has none, give one with the service")
        }
        guard spec.initProcess == true else { return arguments }
        guard initProgram != nil else { throw InitProgram.missing }
        return Self.initCommand + arguments
    }

    /// What runs before the command with `--init`.
    private static let initCommand = [initTarget, "--"]

    /// A process's command as its author gave it.
    static func command(of arguments: [String]) -> [String] {
        Array(arguments.dropFirst(arguments.starts(with: initCommand) ? initCommand.count : 0))
    }

    var workingDirectory: String {
        let directory = spec.dir ?? image.workingDir ?? ""
        return directory.isEmpty ? "/" : directory
    }

    /// PATH, HOSTNAME and TERM, then the task's variables, then those of the image that the task leaves alone.
    func environment() -> [String] {
        var names: [String] = []
        var values: [String: String] = [:]
        func set(_ entry: String) {
            let name = String(entry.prefix { $0 != "=" })
            if values[name] == nil { names.append(name) }
            values[name] = entry
        }
        set("PATH=" + Self.defaultPath)
        set("HOSTNAME=" + hostname)
        if spec.tty == true { set("TERM=xterm") }
        let own = (spec.env ?? []).filter { $0.contains("=") }
        for entry in own { set(entry) }
        let taken = Set(own.map { $0.prefix { $0 != "=" } })
        for entry in image.env ?? [] where entry.contains("=") && !taken.contains(entry.prefix { $0 != "=" }) {
            set(entry)
        }
        return names.compactMap { values[$0] }
    }

    func capabilitySet() -> [String] {
        CapabilitySet.resolve(
            add: spec.capabilityAdd ?? [], drop: spec.capabilityDrop ?? [], available: Self.everyCapability)
    }

    /// What a privileged process gets: everything that this machine lets swarmd itself have.
    static var everyCapability: [String] {
        (defaultCapabilities + otherCapabilities).filter(BoundingSet.current.contains)
    }

    private static let otherCapabilities = [
        "CAP_DAC_READ_SEARCH", "CAP_LINUX_IMMUTABLE", "CAP_NET_BROADCAST", "CAP_NET_ADMIN", "CAP_IPC_LOCK",
        "CAP_IPC_OWNER", "CAP_SYS_MODULE", "CAP_SYS_RAWIO", "CAP_SYS_PTRACE", "CAP_SYS_PACCT",
        "CAP_SYS_ADMIN",
        "CAP_SYS_BOOT", "CAP_SYS_NICE", "CAP_SYS_RESOURCE", "CAP_SYS_TIME", "CAP_SYS_TTY_CONFIG", "CAP_LEASE",
        "CAP_AUDIT_CONTROL", "CAP_MAC_OVERRIDE", "CAP_MAC_ADMIN", "CAP_SYSLOG", "CAP_WAKE_ALARM",
        "CAP_BLOCK_SUSPEND", "CAP_AUDIT_READ", "CAP_PERFMON", "CAP_BPF", "CAP_CHECKPOINT_RESTORE",
    ]

    private func resourceLimits() -> [OCISpecification.ResourceLimit]? {
        let limits = (spec.ulimits ?? []).map { limit in
            OCISpecification.ResourceLimit(
                type: "RLIMIT_" + limit.name.uppercased(),
                hard: limit.hard < 0 ? .max : UInt64(limit.hard),
                soft: limit.soft < 0 ? .max : UInt64(limit.soft))
        }
        return limits.isEmpty ? nil : limits
    }

    // MARK: Mounts

    func mounts() -> [OCISpecification.Mount] {
        let access = request.isPrivileged ? "rw" : "ro"
        var mounts: [OCISpecification.Mount] = [
            .init(
                destination: "/proc", type: "proc", source: "proc", options: ["nosuid", "noexec", "nodev"]),
            .init(
                destination: "/dev", type: "tmpfs", source: "tmpfs",
                options: ["nosuid", "strictatime", "mode=755", "size=65536k"]),
            .init(
                destination: "/dev/pts", type: "devpts", source: "devpts",
                options: ["nosuid", "noexec", "newinstance", "ptmxmode=0666", "mode=0620", "gid=5"]),
            .init(
                destination: "/sys", type: "sysfs", source: "sysfs",
                options: ["nosuid", "noexec", "nodev", access]),
            .init(
                destination: "/sys/fs/cgroup", type: "cgroup", source: "cgroup",
                options: [access, "nosuid", "noexec", "nodev"]),
            .init(
                destination: "/dev/mqueue", type: "mqueue", source: "mqueue",
                options: ["nosuid", "noexec", "nodev"]),
        ]
        if let memory = sharedMemory { mounts.append(memory) }
        let own = spec.readOnly == true ? ["rbind", "rprivate", "ro"] : ["rbind", "rprivate"]
        let replaced = Set(taskMounts.map(\.destination))
        var files: [OCISpecification.Mount] = []
        for name in ["resolv.conf", "hostname", "hosts"] where !replaced.contains("/etc/" + name) {
            let isOwn = request.network == .host || request.standalone != nil
            if name == "resolv.conf" && request.resolvConf == nil && !isOwn { continue }
            files.append(
                .init(destination: "/etc/" + name, type: "bind", source: "\(directory)/\(name)", options: own)
            )
        }
        if spec.initProcess == true, let initProgram {
            mounts.append(
                .init(
                    destination: Self.initTarget, type: "bind", source: initProgram, options: ["bind", "ro"]))
        }
        return MountPlan.ordered(system: mounts, others: files + taskMounts, anonymous: anonymousTargets)
    }

    /// `/dev/shm`: its own, this machine's, or one that containers share, which the runtime keeps for them.
    private var sharedMemory: OCISpecification.Mount? {
        let destination = "/dev/shm"
        func shared(_ source: String) -> OCISpecification.Mount {
            .init(destination: destination, type: "bind", source: source, options: ["rbind", "rprivate"])
        }
        switch host.ipcMode {
        case "none": return nil
        case "host": return shared(destination)
        case "shareable": return shared("\(sharedDirectory)/\(request.id)/shm")
        default:
            if let partner = HostSettings.partner(host.ipcMode) { return shared("\(sharedDirectory)/\(partner)/shm") }
            let size = host.sharedMemoryBytes > 0 ? host.sharedMemoryBytes : HostSettings.sharedMemoryBytesDefault
            return .init(
                destination: destination, type: "tmpfs", source: "shm",
                options: ["nosuid", "noexec", "nodev", "mode=1777", "size=\(size)"])
        }
    }

    // MARK: Linux

    /// Its own, another container's, or none: then it is this machine's.
    private func namespace(_ type: String, _ mode: String) -> OCISpecification.Namespace? {
        if mode == "host" { return nil }
        let path = HostSettings.partner(mode).map { _ in "\(sharedDirectory)/\(request.id)/\(type)" }
        return .init(type: type, path: path)
    }

    /// On every hierarchy, and never above its root.
    static func groupParent(asked: String?, default parent: String) -> String {
        guard let asked else { return parent }
        return asked.split(separator: "/").filter { $0 != ".." && $0 != "." }.map { "/" + $0 }.joined()
    }

    /// nil lets everything through.
    private func systemCallFilter() throws(SwarmError) -> OCISpecification.Seccomp? {
        let isPrivileged = request.isPrivileged
        let asked = spec.privileges?.seccomp
        switch asked?.mode ?? "" {
        case "", "default": return isPrivileged ? nil : SeccompProfile.standard(for: capabilitySet())
        case "unconfined": return nil
        case "custom":
            return try CustomSeccompProfile.filter(
                asked?.profile ?? "", for: isPrivileged ? Self.everyCapability : capabilitySet())
        case let mode: throw SwarmError(.invalidArgument, "invalid seccomp mode \"\(mode)\"")
        }
    }

    private func linux(_ filter: OCISpecification.Seccomp?) -> OCISpecification.Linux {
        var namespaces = [OCISpecification.Namespace(type: "mount")]
        namespaces += [("uts", host.utsMode), ("pid", host.pidMode), ("ipc", host.ipcMode)].compactMap {
            namespace($0, $1)
        }
        switch request.network {
        case .namespace where networkPartner != nil:
            namespaces.append(.init(type: "network", path: "\(sharedDirectory)/\(request.id)/net"))
        case .namespace(let path): namespaces.append(.init(type: "network", path: path))
        case .none: namespaces.append(.init(type: "network"))
        case .host: break
        }
        if host.controlGroupMode.map({ $0 == "private" }) ?? usesCgroupV2 { namespaces.append(.init(type: "cgroup")) }
        var sysctls = spec.sysctls ?? [:]
        if hasOwnNetwork {
            sysctls["net.ipv4.ip_unprivileged_port_start"] =
                sysctls["net.ipv4.ip_unprivileged_port_start"] ?? "0"
        }
        // The kernel refuses groups that the user namespace lacks.
        if hasOwnNetwork, !UserNamespace.isNested {
            sysctls["net.ipv4.ping_group_range"] = sysctls["net.ipv4.ping_group_range"] ?? "0 2147483647"
        }
        // There is no other way to say it to runc.
        if let domain = request.standalone?.domainname, !domain.isEmpty, host.utsMode != "host" {
            sysctls["kernel.domainname"] = domain
        }
        let isPrivileged = request.isPrivileged
        return OCISpecification.Linux(
            namespaces: namespaces, sysctl: sysctls.isEmpty ? nil : sysctls,
            devices: devices.nodes.isEmpty ? nil : devices.nodes, resources: resources(),
            cgroupsPath: Self.groupParent(asked: host.controlGroupParent, default: cgroupParent) + "/" + request.id,
            maskedPaths: host.maskedPaths ?? (isPrivileged ? [] : GuardedPaths.masked + Self.thermalCounters),
            readonlyPaths: host.readonlyPaths ?? (isPrivileged ? [] : GuardedPaths.readonly),
            seccomp: filter, rootfsPropagation: sharesMounts ? "shared" : nil)
    }

    /// Mounts made in the container reach the host only if the container's root is shared too.
    private var sharesMounts: Bool {
        taskMounts.contains { $0.type == "bind" && !Set($0.options ?? []).isDisjoint(with: ["shared", "rshared"]) }
    }

    /// Docker masks these where they exist, because they reveal the activity of other containers.
    private static let thermalCounters = (0..<sysconf(Int32(_SC_NPROCESSORS_CONF)))
        .map { "/sys/devices/system/cpu/cpu\($0)/thermal_throttle" }
        .filter { (path: String) in unsafe access(path, F_OK) == 0 }

    func resources() -> OCISpecification.Resources {
        var rules = [OCISpecification.DeviceRule(allow: false, access: "rwm")]
        for (major, minor) in [(1, 5), (1, 3), (1, 9), (1, 8), (5, 0), (5, 1)] as [(Int64, Int64)] {
            rules.append(.init(allow: true, type: "c", major: major, minor: minor, access: "rwm"))
        }
        rules.append(.init(allow: false, type: "c", major: 10, minor: 229, access: "rwm"))
        rules += devices.rules
        if request.isPrivileged { rules = [.init(allow: true, access: "rwm")] }
        return OCISpecification.Resources(of: request, devices: rules, limitsSwap: limitsSwap)
    }
}
