import CLinux
import FoundationEssentials
import Glibc
package import Reports
import SwarmCore

/// Reads the state of the machine, in the namespaces of the calling process. It changes nothing.
package enum HostInspector {
    /// Blocks while it runs `modprobe --dry-run`, `nft` and `iptables-save`.
    package static func inspect(dataDirectory: String, runDirectory: String, ports: Set<HostPort>) -> HostFacts {
        var host = HostFacts()
        let mounts = SystemFile.text("/proc/self/mounts")
        host.hostname = SystemFile.text("/proc/sys/kernel/hostname")
        host.isRoot = geteuid() == 0
        host.kernelRelease = SystemFile.text("/proc/sys/kernel/osrelease")
        host.hasModprobe = Program.find("modprobe") != nil
        host.modules = modules(release: host.kernelRelease)
        let controllers = ["cpu", "memory", "pids", "devices"].filter(ResourceGroup("/").has)
        let isMounted = !controllers.isEmpty || SystemFile.exists("/sys/fs/cgroup/cgroup.controllers")
        host.cgroupControllers = isMounted ? Set(controllers) : nil
        (host.isInUserNamespace, host.isOutOfInotifyInstances) = (UserNamespace.isNested, InotifyLimit.isReached)
        host.missingPrograms = HostFacts.requiredPrograms.filter { Program.find($0) == nil }
        var limit = rlimit()
        _ = unsafe getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
        host.descriptorLimit = Int(clamping: limit.rlim_max)
        // Listing a directory fails when no descriptor is left.
        let open = SystemFile.names(in: "/proc/self/fd").count
        host.openDescriptors = open > 0 ? open : host.descriptorLimit
        if let count = Int(SystemFile.text("/proc/sys/net/netfilter/nf_conntrack_count")),
            let limit = Int(SystemFile.text("/proc/sys/net/netfilter/nf_conntrack_max"))
        {
            host.trackedConnections = (count, limit)
        }
        if host.isRoot { addFirewalls(to: &host) }
        host.portHolders = holders(of: ports)
        host.routes = KernelTables.routes(SystemFile.text("/proc/thread-self/net/route"))
        host.addresses = addresses()
        host.now = Timestamp(seconds: Date().timeIntervalSince1970) ?? .zero
        host.isClockSynchronized = clinux_clock_is_synchronized() == 1
        var program = stat()
        if unsafe stat("/proc/self/exe", &program) == 0 {
            host.programDate = Timestamp(seconds: Double(program.st_mtim.tv_sec))
        }
        host.dataDisk = disk(of: dataDirectory, mounts: mounts)
        host.runDisk = disk(of: runDirectory, mounts: mounts)
        return host
    }

    /// The `SWARMD_*` variables of the daemon's configuration file.
    package static func daemonSettings() -> [String: String] {
        let file = SettingsFile((try? UserFile.bytes(SettingsFile.path)) ?? [])
        return Dictionary(file.entries.map { ($0.name, $0.value) }) { _, last in last }
    }

    private static func modules(release: String) -> [String: HostFacts.ModuleState] {
        let options = [
            "br_netfilter": "BRIDGE_NETFILTER", "nf_conntrack_netlink": "NF_CT_NETLINK", "overlay": "OVERLAY_FS",
        ]
        // A module that is built in may have no entry under /sys/module.
        let configuration = output(of: "gzip", "-dc", "/proc/config.gz") ?? SystemFile.text("/boot/config-" + release)
        let settings = Set(configuration.split(separator: "\n"))
        let builtIn = SystemFile.text("/lib/modules/\(release)/modules.builtin").split(separator: "\n")
        var states: [String: HostFacts.ModuleState] = [:]
        for name in HostFacts.requiredModules {
            if SystemFile.exists("/sys/module/" + name) || builtIn.contains(where: { $0.hasSuffix("/\(name).ko") })
                || settings.contains("CONFIG_\(options[name] ?? name.uppercased())=y")
            {
                states[name] = .available
            } else if let steps = output(of: "modprobe", "--dry-run", "--verbose", name) {
                let isDisabled = steps.split(separator: "\n").contains {
                    $0.hasPrefix("install ") && !$0.contains("modprobe")
                }
                states[name] = isDisabled ? .disabled : .available
            } else {
                let hasModules = !SystemFile.names(in: "/lib/modules").isEmpty
                states[name] = settings.isEmpty && !hasModules ? .unknown : .missing
            }
        }
        return states
    }

    /// Blocks while it runs `nft` and `iptables-save`.
    package static func addFirewalls(to host: inout HostFacts) {
        let translated = addIPTables("iptables", tableList: "ip_tables_names", to: \.firewalls, of: &host)
        let translated6 = addIPTables("ip6tables", tableList: "ip6_tables_names", to: \.ipv6Firewalls, of: &host)
        guard Program.find("nft") != nil else { return host.firewallErrors.append("nft is not installed") }
        guard let tables = output(of: "nft", "--json", "list", "tables").flatMap(NFTablesListing.init)?.tables else {
            return host.firewallErrors.append("`nft list tables` failed")
        }
        for (family, name) in tables {
            let text: String? = output(of: "nft", "--json", "list", "table", family, name)
            guard let listing = text.flatMap(NFTablesListing.init) else {
                host.firewallErrors.append("`nft list table \(family) \(name)` failed")
                continue
            }
            // nft shows the extensions of iptables without their arguments, so those chains are taken from iptables.
            let shared = name == "filter" ? ["ip": translated, "ip6": translated6][family] ?? nil : nil
            guard let firewall = listing.firewall?.withoutBaseChains(of: shared) else { continue }
            host[keyPath: family == "ip6" ? \HostFacts.ipv6Firewalls : \.firewalls].append(firewall)
        }
    }

    /// - Returns: the table of the program's nftables variant.
    private static func addIPTables(
        _ program: String, tableList: String, to list: WritableKeyPath<HostFacts, [Firewall]>, of host: inout HostFacts
    ) -> Firewall? {
        func parse(_ listing: String?, _ command: String) -> Firewall? {
            listing.flatMap { IPTablesListing.parse($0, command: command) { output(of: "ipset", "save", $0) } }
        }
        func iptables(_ command: String) -> Firewall? { parse(output(of: command + "-save", "-t", "filter"), command) }
        // Listing the legacy table would create it.
        if SystemFile.text("/proc/thread-self/net/" + tableList).contains("filter") {
            if let legacy = iptables(program + "-legacy") ?? iptables(program) {
                host[keyPath: list].append(legacy)
            } else {
                host.firewallErrors.append("\(program)-legacy-save failed or is not installed")
            }
        }
        let saved = output(of: program + "-nft-save", "-t", "filter")
        if saved == nil, Program.find(program + "-nft-save") != nil {
            host.firewallErrors.append("\(program)-nft-save failed or timed out")
        }
        let translated = parse(saved, program + "-nft")
        if let translated { host[keyPath: list].append(translated) }
        return translated
    }

    /// Returns nil if the program is not installed, fails, takes too long or prints too much.
    private static func output(of name: String, _ arguments: String...) -> String? {
        guard let path = Program.find(name) else { return nil }
        var program = Program(path, arguments, environment: ["LC_ALL=C"])
        program.errors = .null
        let outcome = try? program.start().wait(timeout: .seconds(10), output: .killAbove(16 << 20))
        return outcome?.succeeded == true ? outcome?.text : nil
    }

    /// The sockets on these ports that do not belong to this process.
    private static func holders(of ports: Set<HostPort>) -> [PortHolder] {
        var sockets: [String: HostPort] = [:]
        for table in ["tcp", "tcp6", "udp", "udp6"] {
            let text = SystemFile.text("/proc/thread-self/net/" + table)
            for (inode, port) in KernelTables.listeners(text, transport: String(table.prefix(3)))
            where ports.contains(port) {
                sockets["socket:[\(inode)]"] = port
            }
        }
        var holders: [PortHolder] = []
        for process in ["self"] + SystemFile.names(in: "/proc").filter({ Int($0) != nil }) where !sockets.isEmpty {
            for descriptor in SystemFile.names(in: "/proc/\(process)/fd") where !sockets.isEmpty {
                let path = "/proc/\(process)/fd/\(descriptor)"
                guard let target = try? FileManager.default.destinationOfSymbolicLink(atPath: path),
                    let port = sockets.removeValue(forKey: target), process != "self"
                else { continue }
                let name = SystemFile.text("/proc/\(process)/comm").filter { $0.isASCII && $0 >= " " }
                holders.append(PortHolder(port: port, process: "\(name) (pid \(process))"))
            }
        }
        return holders + sockets.values.map { PortHolder(port: $0, process: nil) }
    }

    static func addresses() -> [HostFacts.InterfaceSubnet] {
        var first: UnsafeMutablePointer<ifaddrs>? = nil
        guard unsafe getifaddrs(&first) == 0 else { return [] }
        defer { unsafe freeifaddrs(first) }
        var found: [HostFacts.InterfaceSubnet] = []
        var next = unsafe first
        while let entry = unsafe next?.pointee {
            unsafe next = entry.ifa_next
            guard let address = unsafe entry.ifa_addr, unsafe address.pointee.sa_family == sa_family_t(AF_INET) else {
                continue
            }
            let value = unsafe UnsafeRawPointer(address).loadUnaligned(as: sockaddr_in.self).sin_addr.s_addr
            let subnet = IPv4Subnet(IPv4Address(UInt32(bigEndian: value)), prefixLength: 32)
            found.append(HostFacts.InterfaceSubnet(unsafe String(cString: entry.ifa_name), subnet))
        }
        return found
    }

    /// The file system that holds the directory, or that will hold it once it has been created.
    private static func disk(of directory: String, mounts: String) -> HostFacts.Disk? {
        var url = URL(filePath: directory)
        while !SystemFile.exists(url.path), url.pathComponents.count > 1 { url.deleteLastPathComponent() }
        let path = url.resolvingSymlinksInPath().path
        var state = statvfs()
        guard unsafe statvfs(path, &state) == 0 else { return nil }
        var disk = HostFacts.Disk(
            path: directory, type: KernelTables.fileSystemType(of: path, mounts: mounts),
            freeBytes: UInt64(state.f_bavail) &* UInt64(state.f_frsize),
            totalBytes: UInt64(state.f_blocks) &* UInt64(state.f_frsize))
        disk.isReadOnly = state.f_flag & UInt(ST_RDONLY) != 0
        disk.freeInodes = state.f_files == 0 ? nil : UInt64(state.f_favail)
        return disk
    }
}
