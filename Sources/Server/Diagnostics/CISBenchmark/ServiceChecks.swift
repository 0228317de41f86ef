import Reports
import SwarmCore
import SwarmModel

/// The recommendations of sections 4 and 5 that apply to services.
struct ServiceChecks {
    /// The services that meet `condition` get one finding together.
    private struct Rule {
        var status: CISFinding.Status
        var message: String
        var remedy: String
        var condition: (ServiceSettings) -> Bool

        static func problem(_ message: String, remedy: String, if condition: @escaping (ServiceSettings) -> Bool)
            -> Rule
        {
            Rule(status: .problem, message: message, remedy: remedy, condition: condition)
        }

        static func manual(_ message: String, remedy: String, if condition: @escaping (ServiceSettings) -> Bool) -> Rule
        {
            Rule(status: .manual, message: message, remedy: remedy, condition: condition)
        }
    }

    private let facts: SwarmFacts
    private let services: [ServiceSettings]

    init(_ facts: SwarmFacts) {
        (self.facts, services) = (facts, facts.activeServices.map { ServiceSettings($0, facts) })
    }

    var findings: [CISFinding] {
        guard !services.isEmpty else {
            return [
                CISFinding(
                    "5.1", .manual, "the swarm runs no services",
                    remedy: "if swarm mode is not needed, run `swarmctl swarm leave --force` on each node")
            ]
        }
        let groups: [[CISFinding]] = [images, privileges, mounts, networking, resources, operation]
        func position(_ finding: CISFinding) -> [Int] { finding.check.split(separator: ".").compactMap { Int($0) } }
        return groups.flatMap(\.self).sorted { position($0).lexicographicallyPrecedes(position($1)) }
    }

    private func check(_ number: String, ok: String, _ rules: Rule...) -> [CISFinding] {
        rules.map { finding(number, $0) }.orOK(number, ok)
    }

    private func finding(_ number: String, _ rule: Rule) -> CISFinding? {
        .listing(
            services.filter(rule.condition).map(\.spec.name), number, rule.status, "services " + rule.message,
            remedy: rule.remedy)
    }

    private static func update(_ flags: String) -> String { "run `swarmctl service update \(flags) SERVICE`" }

    private var images: [CISFinding] {
        let user = check(
            "4.1", ok: "no service runs as root",
            .problem("that run as root", remedy: Self.update("--user UID") + ", or set USER in the image") {
                $0.runsAsRoot == true
            },
            .manual("with no running task that shows their image's user", remedy: Self.update("--user UID")) {
                $0.runsAsRoot == nil
            })
        let trust = check(
            "4.5", ok: "an image policy requires a signature for every service's next image",
            .problem(
                "whose images need no signature",
                remedy: "sign images with cosign, and run `swarmctl policy image set --key cosign.pub`"
            ) { !$0.needsSignature })
        let pinning = check(
            "5.28", ok: "every service names its image by digest",
            .manual(
                "without a digest, for which a node may use an outdated local image",
                remedy: Self.update("--image NAME:TAG") + " while the registry is reachable"
            ) { ImageReference($0.container.image ?? "")?.digest == nil })
        return user + trust + pinning
    }

    private var appArmor: [CISFinding] {
        let disabled = Rule.problem(
            "without an AppArmor profile", remedy: "remove Privileges.AppArmor and privileged mode from the service"
        ) { $0.lacks($0.container.privileges?.appArmor) }
        let unsupported = CISFinding.listing(
            facts.nodeNames { $0?.hasAppArmor != true }, "5.2", .manual, "nodes that do not report AppArmor",
            remedy: "if their distribution supports it, enable AppArmor and install apparmor_parser")
        return [finding("5.2", disabled), unsupported].orOK("5.2", "every service has an AppArmor profile")
    }

    private var privileges: [CISFinding] {
        let seLinux = CISFinding(
            "5.3", .manual, "swarmd does not apply SELinux labels to containers",
            remedy: "if your rules require mandatory access control, use nodes with AppArmor")
        let capabilities = check(
            "5.4", ok: "no service adds capabilities to the default set",
            .problem("that add capabilities to the default set", remedy: Self.update("--cap-drop NAME")) {
                $0.addsCapabilities || $0.isPrivileged
            })
        let privileged = check(
            "5.5", ok: "no service is privileged",
            .problem("that are privileged", remedy: Self.update("--container-privileged=false")) { $0.isPrivileged })
        let namespaces = [("5.16", "process"), ("5.17", "IPC"), ("5.21", "UTS")].map {
            CISFinding.ok($0, "services cannot share their node's \($1) namespace")
        }
        let seccomp = check(
            "5.22", ok: "every service has the default seccomp filter",
            .problem(
                "without a seccomp filter", remedy: "remove Privileges.Seccomp and privileged mode from the service"
            ) { $0.lacks($0.container.privileges?.seccomp) },
            .manual("with a seccomp profile of their own", remedy: "compare the profile with the default one") {
                $0.container.privileges?.seccomp?.mode == "custom"
            })
        let escalation = check(
            "5.26", ok: "no service can gain privileges through setuid programs",
            .problem(
                "that can gain privileges through setuid programs",
                remedy: "deploy them at the admission level restricted, or set Privileges.NoNewPrivileges in the API"
            ) { !$0.hasNoNewPrivileges })
        let users = check(
            "5.31", ok: "no service runs as its node's root user",
            .manual(
                "whose root user is the node's, because swarmd does not remap users", remedy: Self.update("--user UID")
            ) { $0.runsAsRoot != false })
        return [appArmor, [seLinux], capabilities, privileged, namespaces, seccomp, escalation, users].flatMap(\.self)
    }

    private var mounts: [CISFinding] {
        let system = check(
            "5.6", ok: "no service mounts a system directory of its node",
            .problem("that can write to a system directory of their node", remedy: Self.update("--mount-rm TARGET")) {
                $0.mountsSystemPath(writable: true)
            },
            .manual("that can read a system directory of their node", remedy: "mount only the files that they need") {
                $0.mountsSystemPath(writable: false)
            })
        let root = check(
            "5.13", ok: "every service has a read-only root file system",
            .problem(
                "with a writable root file system",
                remedy: Self.update("--read-only") + ", with volumes or tmpfs mounts for the paths that it writes"
            ) { $0.container.readOnly != true })
        let devices = check(
            "5.18", ok: "no service has a device of its node",
            .manual("with devices of their node", remedy: "keep only the devices and permissions that they need") {
                !$0.spec.options.containerDevices.isEmpty || !$0.spec.options.containerCDIDevices.isEmpty
                    || $0.isPrivileged
            })
        let propagation = check(
            "5.20", ok: "no mount has shared propagation",
            .problem("with shared mount propagation", remedy: "remove bind-propagation from the mount") { service in
                service.container.mounts?.contains { $0.bindOptions?.propagation?.hasSuffix("shared") == true } == true
            })
        let socket = check(
            "5.32", ok: "no service mounts the API socket",
            .problem(
                "that mount the API socket with the role admin",
                remedy: "remove the mount, or mount only /var/run/docker.sock and "
                    + Self.update("--api-role viewer")
            ) { $0.mountsSocket && $0.spec.options.apiRole ?? .admin == .admin },
            .manual("that mount the API socket with a limited role", remedy: "confirm that they need the role") {
                $0.mountsSocket && $0.spec.options.apiRole ?? .admin != .admin
            })
        return [system, root, devices, propagation, socket].flatMap(\.self)
    }

    private var networking: [CISFinding] {
        let low = check(
            "5.8", ok: "no service publishes a port below 1024 other than 80 and 443",
            .problem("that publish a port below 1024 other than 80 and 443", remedy: "publish a higher port") {
                $0.lowPorts.contains { $0 != 80 && $0 != 443 }
            })
        let published = check(
            "5.9", ok: "no service publishes a port",
            .manual(
                "that publish ports", remedy: "for each port that is not needed, " + Self.update("--publish-rm PORT")
            ) {
                !$0.ports.isEmpty
            })
        let host = check(
            "5.10", ok: "no service uses its node's network namespace",
            .problem("on the host network", remedy: Self.update("--network-rm host") + " and publish its ports") {
                $0.joins("host")
            })
        let addresses = check(
            "5.14", ok: "no port is published on every address",
            .problem("that publish ports on every address", remedy: Self.update("--publish-address SUBNET")) {
                let everywhere: [IPSubnet] = ["0.0.0.0/0", "::/0"].compactMap { IPSubnet($0) }
                let (own, isOpen) = ($0.spec.options.portAddresses, $0.spec.options.publishAddress.isEmpty)
                return $0.ports.contains { port in
                    let subnets: [IPSubnet] = own.filter { $0.applies(to: port) }.map(\.subnet)
                    return subnets.isEmpty ? isOpen : subnets.contains(where: everywhere.contains)
                }
            })
        let bridge = check(
            "5.30", ok: "no service is attached to the default bridge",
            .problem("on the default bridge", remedy: Self.update("--network-rm bridge --network-add OVERLAY")) {
                $0.joins("bridge")
            },
            .manual("without a network of their own", remedy: Self.update("--network-add OVERLAY")) {
                $0.spec.attachments.isEmpty
            })
        return [low, published, host, addresses, bridge].flatMap(\.self)
    }

    private var resources: [CISFinding] {
        let memory = check(
            "5.11", ok: "every service has a memory limit",
            .problem("without a memory limit", remedy: Self.update("--limit-memory SIZE")) {
                $0.limits?.memoryBytes ?? 0 <= 0
            })
        let processors = check(
            "5.12", ok: "every service has a CPU limit",
            .problem("without a CPU limit", remedy: Self.update("--limit-cpu CPUS")) { $0.limits?.nanoCPUs ?? 0 <= 0 })
        let ulimits = check(
            "5.19", ok: "no service overrides the default ulimits",
            .manual("that override the default ulimits", remedy: "confirm that they need these values") {
                !($0.container.ulimits ?? []).isEmpty
            })
        let processes = check(
            "5.29", ok: "every service has a limit on processes",
            .problem("without a limit on processes", remedy: Self.update("--limit-pids NUMBER")) {
                $0.limits?.pids ?? 0 <= 0
            })
        let cgroups = CISFinding.ok("5.25", "services cannot choose their cgroup")
        return [memory, processors, ulimits, processes, [cgroups]].flatMap(\.self)
    }

    private var operation: [CISFinding] {
        let restarts = check(
            "5.15", ok: "no service restarts a task more than 5 times",
            .manual(
                "that restart a task more than 5 times",
                remedy: "if they may stay down after repeated failures, "
                    + Self.update("--restart-condition on-failure --restart-max-attempts 5")
            ) {
                $0.spec.taskTemplate.restartCondition != "none"
                    && !(1...5).contains($0.spec.taskTemplate.restartMaxAttempts)
            })
        let health = check(
            "5.27", ok: "every service has a health check",
            .problem("without a health check", remedy: Self.update("--health-cmd COMMAND")) {
                $0.hasHealthCheck == false && !$0.spec.isJob
            },
            .manual(
                "with no running task that shows their image's health check",
                remedy: Self.update("--health-cmd COMMAND")
            ) { $0.hasHealthCheck == nil && !$0.spec.isJob })
        let exec = "review the exec requests in `swarmctl audit`, and limit the roles that may use exec"
        return restarts + health + [
            .ok("5.1", "swarm mode is in use"),
            CISFinding(
                "5.7", .manual, "the services' settings do not show whether a container runs an SSH server",
                remedy: "look for sshd with `swarmctl top CONTAINER`, and remove it from the image"),
            CISFinding("5.23", .manual, "past uses of `exec --privileged` are not checked", remedy: exec),
            CISFinding("5.24", .manual, "past uses of `exec --user root` are not checked", remedy: exec),
        ]
    }
}
