import Glibc
import Overlay
import SwarmCore

/// Switches IPv6 forwarding on the host, and remembers across restarts what swarmd has switched on.
///
/// Everything here runs in the host's network namespace.
struct IPv6Forwarding: Sendable {
    /// For kernels that have `force_forwarding`. It does not change how a link treats router advertisements.
    let links: LinkForwarding
    /// The switch for the whole host. No link can be called `all`.
    private let host: LinkForwarding

    init(directory: String) {
        links = LinkForwarding(directory: directory, family: "ipv6", setting: "force_forwarding")
        host = LinkForwarding(directory: directory, family: "ipv6", setting: "forwarding")
    }

    /// Whoever enables forwarding on all links enables it for new links too, which swarmd does not.
    func state() -> IPv6Host.Forwarding {
        guard host.isOn("all") == true else { return .off }
        guard host.isOurs("all") else { return .theirs }
        guard host.isOn("default") == true else { return .ours }
        host.disown("all")
        return .theirs
    }

    /// Older kernels forward only if `all.forwarding` is set. Writing it also makes every link a router, which drops
    /// its advertised default route unless `accept_ra` is 2. So the links are protected, and then get their own
    /// settings back: the kernel forwards by `all` alone.
    func setHost(isOn: Bool, links names: [String]) throws(SwarmError) {
        let listening: [String] = names.map { "net/ipv6/conf/\($0)/accept_ra" }.filter { Sysctl.read($0) == 1 }
        let changing: [String] = (isOn ? ["default"] : []) + (["lo"] + names).filter { host.isOn($0) == !isOn }
        defer { for setting in listening { try? Sysctl.writePath(setting, "1", isRequired: false) } }
        for setting in listening { try Sysctl.writePath(setting, "2", isRequired: false) }
        try host.set("all", isOn: isOn)
        for name in changing {
            try Sysctl.writePath("net/ipv6/conf/\(name)/forwarding", isOn ? "0" : "1", isRequired: false)
        }
    }
}
