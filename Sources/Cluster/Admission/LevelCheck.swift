package import SwarmModel

/// The rules of the levels that need nothing but a service's spec.
package enum LevelCheck {
    /// Docker's default set without `NET_RAW`.
    private static let baselineCapabilities: Set = [
        "AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD", "NET_BIND_SERVICE", "SETFCAP",
        "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT",
    ]
    /// These affect only the container's own namespaces.
    private static let safeSysctls: Set = [
        "kernel.shm_rmid_forced", "net.core.somaxconn", "net.ipv4.ip_local_port_range",
        "net.ipv4.ip_local_reserved_ports", "net.ipv4.ip_unprivileged_port_start", "net.ipv4.ping_group_range",
        "net.ipv4.tcp_fin_timeout", "net.ipv4.tcp_keepalive_intvl", "net.ipv4.tcp_keepalive_probes",
        "net.ipv4.tcp_keepalive_time", "net.ipv4.tcp_rmem", "net.ipv4.tcp_syncookies", "net.ipv4.tcp_wmem",
    ]
    /// The routing mesh takes a port on every node, also from a server that starts later.
    private static let nodePorts: [UInt32: String] = [
        22: "SSH", 2375: "the API", 2376: "the API", 2377: "the swarm", 4789: "overlay traffic", 7946: "the swarm",
        7947: "encrypted traffic", 7948: "encrypted traffic", 2378: "cluster peering",
    ]
    private static let maximumLockedBytes: Int64 = 64 << 20

    /// Every setting of the spec that the level forbids. Predefined networks must be given by name, as they are stored.
    package static func violations(of spec: ServiceSpec, at level: AdmissionLevel) -> [Violation] {
        guard level > .privileged else { return [] }
        let container = spec.taskTemplate.containerSpec ?? ContainerSpec()
        var found = options(of: spec) + MountCheck.violations(of: spec) + networking(of: spec)
        found += privileges(of: container) + kernelSettings(of: spec.taskTemplate) + runtime(of: spec.taskTemplate)
        if level == .restricted, !spec.isExternal { found += restrictions(of: container) }
        return found
    }

    private static func options(of spec: ServiceSpec) -> [Violation] {
        let (options, prefix) = (spec.options, ServiceOptionTable.prefix)
        var found: [Violation] = []
        if options.containerPrivileged {
            found.append(Violation(.privileged, "runs privileged", "remove \(prefix)container.privileged"))
        }
        if !options.containerDevices.isEmpty {
            found.append(Violation(.devices, "uses devices of the node", "remove \(prefix)container.devices"))
        }
        if spec.isExternal {
            found.append(
                Violation(
                    .externalAddresses, "forwards traffic to addresses outside the swarm",
                    "remove \(prefix)external.addresses, and connect to them directly"))
        }
        if options.autoscaleQuery != nil {
            found.append(
                Violation(
                    .metricsQuery, "runs a Prometheus query, which can read the metrics of other stacks",
                    "remove \(prefix)autoscale.query, and scale on cpu, memory or connections"))
        }
        if let role = options.apiRole, role > .deployer || role == .deployer && options.apiStacks.isEmpty {
            found.append(
                Violation(
                    .apiRole, "has the API role \(role.rawValue), which can take over a node",
                    "use viewer, or deployer with \(prefix)api.stacks"))
        }
        if options.apiRole == .alerter, options.apiStacks.isEmpty {
            found.append(
                Violation(
                    .apiRole, "has the API role alerter, which can start other stacks' jobs", "set \(prefix)api.stacks")
            )
        }
        return found
    }

    private static func networking(of spec: ServiceSpec) -> [Violation] {
        var found: [Violation] = []
        if spec.allAttachments.contains(where: { $0.target == "host" }) {
            found.append(Violation(.hostNetwork, "joins the host network", "use an overlay network and publish ports"))
        }
        if spec.allAttachments.contains(where: { $0.driverOpts?[AttachmentOption.address] != nil }) {
            found.append(
                Violation(.networkOptions, "chooses its own address", "remove the option \(AttachmentOption.address)"))
        }
        for port in spec.endpointSpec?.ports ?? [] {
            if port.isHostMode {
                let problem = "publishes port \(port.targetPort ?? 0)/\(port.effectiveProtocol) in host mode"
                found.append(Violation(.hostPort, problem, "publish it in ingress mode"))
            }
            if let number = port.publishedPort, let use = nodePorts[number] {
                let problem = "publishes port \(number), which nodes use for \(use)"
                found.append(Violation(.nodePort, problem, "publish another port"))
            }
        }
        return found
    }

    private static func privileges(of container: ContainerSpec) -> [Violation] {
        var found: [Violation] = []
        for name in capabilities(container.capabilityAdd) where !baselineCapabilities.contains(name) {
            found.append(Violation(.capabilities, "adds the capability \(quoted(name))", "remove it from cap_add"))
        }
        let privileges = container.privileges
        for (kind, profile) in [("seccomp", privileges?.seccomp), ("AppArmor", privileges?.appArmor)] {
            if ["", "default"].contains(profile?.mode ?? ""), (profile?.profile ?? "").isEmpty { continue }
            found.append(Violation(.securityProfile, "replaces the default \(kind) profile", "remove the setting"))
        }
        if let context = privileges?.seLinuxContext,
            context.disable == true || [context.user, context.role, context.type].contains(where: { $0 ?? "" != "" })
        {
            found.append(Violation(.securityProfile, "replaces the default SELinux label", "remove the setting"))
        }
        return found
    }

    private static func kernelSettings(of task: TaskSpec) -> [Violation] {
        let container = task.containerSpec ?? ContainerSpec()
        var found: [Violation] = []
        for name in (container.sysctls ?? [:]).keys.sorted() where !safeSysctls.contains(name) {
            found.append(Violation(.sysctls, "sets the sysctl \(quoted(name))", "remove it"))
        }
        for limit in container.ulimits ?? [] {
            let (name, highest) = (limit.name.lowercased(), limit.hard < 0 ? Int64.max : limit.hard)
            if ["rtprio", "nice"].contains(name), highest > 0 {
                found.append(Violation(.ulimits, "raises its scheduling priority with the ulimit \(name)", "remove it"))
            } else if name == "memlock", highest > maximumLockedBytes, task.resources?.limits?.memoryBytes ?? 0 <= 0 {
                found.append(
                    Violation(.ulimits, "may lock more than 64MiB of memory", "set a memory limit, or lower memlock"))
            }
        }
        if container.oomScoreAdj ?? 0 < 0 {
            found.append(
                Violation(.oomScore, "has a negative OOM score, so others are killed first", "remove oom_score_adj"))
        }
        return found
    }

    private static func runtime(of task: TaskSpec) -> [Violation] {
        var found: [Violation] = []
        if let name = task.logDriver?.name, !["", "json-file", "local", "none"].contains(name) {
            found.append(
                Violation(
                    .logDriver, "uses the log driver \(quoted(name)), which connects from the node itself",
                    "use json-file or local, or leave the choice to the swarm's default"))
        }
        if !["", "container"].contains(task.runtime ?? "") || task.networkAttachmentSpec != nil {
            found.append(Violation(.runtime, "does not use the container runtime", "give only a ContainerSpec"))
        }
        return found
    }

    private static func restrictions(of container: ContainerSpec) -> [Violation] {
        var found: [Violation] = []
        // The image decides which ID a name stands for, so only a number proves anything.
        if UInt32((container.user ?? "").prefix { $0 != ":" }) ?? 0 == 0 {
            found.append(Violation(.rootUser, "may run as root", "set user to a number other than 0, such as 1000"))
        }
        if !capabilities(container.capabilityDrop).contains("ALL") {
            found.append(Violation(.dropCapabilities, "keeps the default capabilities", "set cap_drop to ALL"))
        }
        for name in capabilities(container.capabilityAdd)
        where name != "NET_BIND_SERVICE" && baselineCapabilities.contains(name) {
            found.append(
                Violation(.dropCapabilities, "adds the capability \(quoted(name))", "add only NET_BIND_SERVICE"))
        }
        return found
    }

    private static func capabilities(_ names: [String]?) -> [String] {
        // The runtime takes only the bare word for all capabilities.
        (names ?? []).map { $0.uppercased() }.map { $0 == "CAP_ALL" ? $0 : String($0.trimmingPrefix("CAP_")) }
    }
}

extension ServiceSpec {
    /// The template's networks and the deprecated ones of the service, whichever of them are in effect.
    var allAttachments: [NetworkAttachmentConfig] { (taskTemplate.networks ?? []) + (networks ?? []) }
}
