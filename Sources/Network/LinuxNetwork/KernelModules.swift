import Glibc
import SwarmCore

/// Loads the kernel modules that a node needs.
enum KernelModules {
    /// The kernel loads most of these on first use, but a new namespace needs their settings before that.
    private static let names: [String] = [
        "bridge", "veth", "vxlan", "nf_tables", "nf_conntrack", "nf_conntrack_netlink", "nf_nat", "overlay",
    ]
    private static let bridgeSettings: [String] = ["iptables", "ip6tables", "arptables"].map {
        "net/bridge/bridge-nf-call-\($0)"
    }

    /// Runs in the host's network namespace.
    /// - Throws: `.failedPrecondition` if `br_netfilter` is missing and cannot be loaded.
    static func load() throws(SwarmError) {
        let missing: [String] = names.filter { unsafe access("/sys/module/" + $0, F_OK) != 0 }
        // A module that is built in may have no entry there. One that is really missing is reported where it is used.
        if !missing.isEmpty { _ = try? HostCommand.run("modprobe", ["--all", "--quiet"] + missing) }
        guard !Sysctl.exists(bridgeSettings[0]) else { return }
        var cause: String = "it is loaded, but its settings are not visible in this namespace"
        do throws(SwarmError) { try HostCommand.run("modprobe", ["br_netfilter"]) } catch { cause = error.message }
        guard Sysctl.exists(bridgeSettings[0]) else {
            throw SwarmError(
                .failedPrecondition,
                "cannot load the kernel module br_netfilter (\(cause)). Install kmod and the modules of the running "
                    + "kernel; in a container, run \"modprobe br_netfilter\" on its host")
        }
        // The module starts by sending the frames of every bridge through the firewall, which would cut off the host's
        // virtual machines. swarmd needs it only inside its own namespaces.
        for setting in bridgeSettings { try Sysctl.writePath(setting, "0", isRequired: false) }
    }
}
