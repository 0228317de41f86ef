/// How far `doctor` got with its trial container.
package enum TrialOutcome: Sendable, Equatable {
    /// The reason says nothing about the node's tasks.
    case inconclusive(String)
    /// containerd, its shim or runc is broken, and the managers have been told.
    case runtimeFault(String)
    case noNetwork(String)
    case noWritableLayer(String)
    case noContainer(String)
    case ran(TrialCalls)
}

/// Each property has why that step failed, or nil.
package struct TrialCalls: Sendable, Equatable, Codable {
    /// The container resolves a service's name.
    package var name: String?
    /// It calls that service's virtual IP.
    package var service: String?
    /// It calls its published port at the node's address.
    package var fromContainer: String?
    /// The node calls that port.
    package var fromNode: String?

    package init() {}
}

/// Turns the outcome of the trial into findings.
struct TrialChecks {
    let host: HostFacts
    let daemon: DaemonState

    var findings: [Finding] {
        switch daemon.trial {
        case nil: []
        case .inconclusive(let reason):
            [.note(.runtime, "the trial of a container has no result: \(reason)", remedy: "run the check again later")]
        case .runtimeFault(let reason):
            [obstacle("this node cannot start containers, and gets no new tasks: \(reason)", remedy: runtimeRemedy)]
        case .noNetwork(let reason):
            [
                obstacle(
                    "no task can start, because a container gets no network: \(reason)",
                    remedy: "see `journalctl -u swarmd`. If the kernel was upgraded, reboot")
            ]
        case .noWritableLayer(let reason): [layerFinding(reason)]
        case .noContainer(let reason):
            [
                obstacle(
                    "a trial container does not start: \(reason)",
                    remedy: "repair what the other findings name, and see `journalctl -u swarmd`")
            ]
        case .ran(let calls): [.ok(.runtime, "a trial container starts"), names(calls)] + ports(calls)
        }
    }

    private var runtimeRemedy: String {
        daemon.startsContainerd
            ? "install containerd and runc again, both from one source; swarmd notices that within seconds"
            : "restart the containerd that swarmd was given with --containerd, as after each of its upgrades"
    }

    private func obstacle(_ message: String, remedy: String) -> Finding {
        let machine =
            "install swarmd in a virtual machine. It runs in a user namespace here, such as an unprivileged LXC "
            + "container, where the kernel refuses some of what containers need"
        return .problem(.runtime, message, remedy: host.isInUserNamespace ? machine : remedy)
    }

    private func layerFinding(_ reason: String) -> Finding {
        let systems = "to ext4, XFS, btrfs, or ZFS 2.2 or newer"
        guard daemon.startsContainerd, let disk = host.dataDisk else {
            return .problem(
                .disk, "containerd's directory cannot hold the writable layers of containers: \(reason)",
                remedy: "move it \(systems)")
        }
        return .problem(
            .disk, "\(disk.path) is on \(disk.type), which cannot hold the writable layers of containers: \(reason)",
            remedy: "move the directory with swarmd's --data-dir \(systems)")
    }

    private func names(_ calls: TrialCalls) -> Finding {
        let remedy = "see `journalctl -u swarmd`, and run `systemctl restart swarmd`, which keeps the containers"
        if let reason = calls.name {
            return .problem(.dns, "a container cannot resolve a service's name: \(reason)", remedy: remedy)
        }
        if let reason = calls.service {
            return .problem(.balancers, "a container cannot reach a service's virtual IP: \(reason)", remedy: remedy)
        }
        return .ok(.dns, "a container resolves a service's name and reaches it")
    }

    /// The trial's port has a random number, which a list of admitted ports lacks.
    private var forwardsByPort: Bool {
        host.firewalls.flatMap { firewall in firewall.chains.keys.compactMap { BaseChain($0, of: firewall) } }
            .filter { $0.hook == .forward }.flatMap(\.rules).contains { $0.namesPort && $0.verdict != .drop }
    }

    private func ports(_ calls: TrialCalls) -> [Finding] {
        if calls.fromNode == nil, let reason = calls.fromContainer, forwardsByPort {
            return [
                .note(
                    .firewall, "a container cannot call the trial's own published port: \(reason)",
                    remedy: "nothing, if the forward rules are meant to admit only some ports")
            ]
        }
        let links = NetworkChecks.linkPrefix + "+"
        let failures = [
            ("this node", calls.fromNode, "OUTPUT -m conntrack --ctstate DNAT"),
            ("a container", calls.fromContainer, "FORWARD -i \(links) -o \(links)"),
        ]
        let problems: [Finding] = failures.compactMap { caller, reason, rule in
            reason.map {
                .problem(
                    .firewall, "\(caller) cannot call a port that the node publishes: \($0)",
                    remedy: "if an iptables rule drops those packets, run `iptables -I \(rule) -j ACCEPT`. Otherwise "
                        + "look in `nft list ruleset` and `ip rule` for one that hits \(NetworkChecks.linkSubnet)")
            }
        }
        return problems.isEmpty ? [.ok(.ports, "a published port answers the node and its containers")] : problems
    }
}
