import CLinux
import ContainerdRuntime
import FoundationEssentials
import Glibc
import HostSystem
import RegistryClient
import SwarmCore
import SwarmNode

/// What this machine says about itself.
enum MachineFacts {
    static func read(_ configuration: DaemonConfiguration) -> NodeFacts {
        var facts = NodeFacts()
        (facts.version, facts.gitCommit) = (configuration.version.text, configuration.version.commit)
        facts.hostname = text("/proc/sys/kernel/hostname")
        facts.kernelVersion = text("/proc/sys/kernel/osrelease")
        facts.operatingSystem = "Linux"
        for line in text("/etc/os-release").split(separator: "\n") {
            let value = line.drop { $0 != "=" }.dropFirst().filter { $0 != "\"" }
            if line.hasPrefix("PRETTY_NAME=") { facts.operatingSystem = String(value) }
            if line.hasPrefix("VERSION_ID=") { facts.osVersion = String(value) }
        }
        facts.cpuCount = sysconf(Int32(_SC_NPROCESSORS_ONLN))
        facts.memoryBytes = Int64(sysconf(Int32(_SC_PHYS_PAGES))) * Int64(sysconf(Int32(_SC_PAGESIZE)))
        facts.dataDirectory = configuration.dataDirectory
        facts.namespaceDirectory = configuration.runDirectory + "/network/netns"
        let isUnified = FileManager.default.fileExists(atPath: "/sys/fs/cgroup/cgroup.controllers")
        facts.cgroupVersion = isUnified ? "2" : "1"
        facts.unenforcedLimits = ControlGroupSupport.current.missing
        facts.runtimes = configuration.runtimes
        facts.hasAppArmor = AppArmorLoader.isAvailable
        facts.defaultAddress = defaultAddress()
        facts.insecureRegistries = configuration.insecureRegistries
        let (mirrors, proxy) = (configuration.registries.mirrors, configuration.registries.proxy)
        facts.registryMirrors = Dictionary(grouping: mirrors, by: \.registry).mapValues { $0.map(\.url) }
        facts.httpProxy = ProxySettings.masked(proxy.httpProxy)
        facts.httpsProxy = ProxySettings.masked(proxy.httpsProxy)
        facts.noProxy = proxy.noProxy
        facts.labels = configuration.labels
        facts.genericResources = configuration.genericResources
        return facts
    }

    private static func text(_ path: String) -> String {
        let content = (try? String(contentsOf: URL(filePath: path), encoding: .utf8)) ?? ""
        return content.hasSuffix("\n") ? String(content.dropLast()) : content
    }

    /// The source address that the kernel would use towards others; without a way to them the first address that is
    /// not only of this machine, or else loopback. Never a floating address.
    static func defaultAddress(among all: HostInterfaces.List = HostAndPort.interfaces()) -> String {
        // TEST-NET-1 (RFC 5737).
        let source = clinux_source_towards(IPv4Address(192 << 24 | 2 << 8 | 1).value.bigEndian)
        return defaultAddress(source: IPv4Address(UInt32(bigEndian: source)), among: all)
    }

    /// - Parameter source: the kernel's choice, or 0.0.0.0 if it has no route.
    static func defaultAddress(source: IPv4Address, among all: [(name: String, address: IPv4Address)]) -> String {
        let machine = MachineAddresses(all, ownPrefix: nil, preferred: "")
        if let interface = machine.floating[source.description] {
            if let own = machine.substitute(on: interface) { return own }
        } else if source.value != 0 {
            return source.description
        }
        // Our own links to networks have link-local addresses (RFC 3927).
        let others = machine.interfaces.filter { $0.address.value >> 16 != 169 << 8 | 254 }
        // Other machines may have what is on `lo`, too.
        return (others.first { $0.name != "lo" } ?? others.first)?.address.description ?? "127.0.0.1"
    }
}
