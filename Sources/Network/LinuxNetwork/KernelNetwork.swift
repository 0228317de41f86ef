import HostSystem
package import LoadBalancer
package import Logging
package import Overlay
package import Reports
package import SwarmCore

/// What of the desired state could not be had, in words for a person.
package struct NetworkReport: Sendable, Equatable {
    package var networks: [String: String] = [:]
    package var sandboxes: [String: String] = [:]
    package var ports: [PublishedPort.Key: String] = [:]
    /// What concerns the whole node: without it nothing is published and nothing gets out.
    package var host: String?

    package var isClean: Bool { networks.isEmpty && sandboxes.isEmpty && ports.isEmpty && host == nil }

    mutating func add(_ subject: NetworkOperation.Subject, _ words: String) {
        switch subject {
        case .network(let id): networks[id] = networks[id] ?? words
        case .sandbox(let id): sandboxes[id] = sandboxes[id] ?? words
        case .port(let key): ports[key] = ports[key] ?? words
        case .host: host = host ?? words
        }
    }
}

/// Makes the kernel of this node match the desired networking, through netlink and nftables, and mends it.
///
/// Namespaces are files under the run directory and outlive the daemon: a restarted daemon adopts them, and
/// no
/// established flow notices.
package actor KernelNetwork {
    package struct Configuration: Sendable {
        /// Holds `netns/<container id>` and `networks/<network id>`.
        package var runDirectory: String
        /// Starts the name of every link made in the host's namespace; at most 6 bytes, no other link may
        /// start with it.
        package var namePrefix: String
        /// A pinned namespace to treat as the host; nil is the daemon's own.
        package var hostNamespace: String?
        package var userChainHold = UserChainHold()
        /// False treats the kernel as one before Linux 6.17, which cannot forward IPv6 for single links.
        var usesIPv6LinkForwarding = true

        package init(runDirectory: String, namePrefix: String = "swm-", hostNamespace: String? = nil) {
            (self.runDirectory, self.namePrefix) = (runDirectory, namePrefix)
            self.hostNamespace = hostNamespace
        }
    }

    struct NamespaceHandles: Sendable {
        var netlink: NetlinkSocket
        var events: [EventSocket]
        /// Of a network: the address of its end of the uplink, while that end is up and carries the default route.
        var uplinkAddress: IPv4Address?

        /// Opens them in the calling thread's namespace.
        init(networkID: String?) throws(SwarmError) {
            netlink = try NetlinkSocket()
            events = [try EventSocket(.links, networkID: networkID), try EventSocket(.rules, networkID: networkID)]
        }
    }

    package nonisolated let configuration: Configuration
    nonisolated let logger: Logger
    private nonisolated let thread = BlockingThread()
    package nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe thread.asUnownedSerialExecutor() }

    var host: NamespaceHandles?
    var networkHandles: [String: NamespaceHandles] = [:]
    var reservations: [PublishedPort.Key: PortReservation] = [:]
    var observed = ObservedNetworking()
    var lastObservedSandbox = ""
    /// How many containers one periodic repair enters. No task can start while it runs.
    private static let sandboxesPerRepair = 64
    var desired: DesiredNetworking?
    /// The desired state, while the kernel matches all of it but ports that are in use.
    var applied: DesiredNetworking?
    /// Counts up and never repeats, since the name of a dying link stays taken for a while.
    var nextPort = 0
    /// The bridge port of each container interface.
    var portLinks: [PortID: (networkID: String, index: Int32, name: String)] = [:]
    var nftables = NFTablesPool()
    /// The paths of the namespaces that the running plan has created. They have no traffic yet.
    var newNamespaces: Set<String> = []
    var firewall: HostFirewall
    /// Rises whenever another program changes the host's nftables chains.
    private var firewallChanges = 0
    private var reportedRevision: FirewallRevision?
    /// Yields when ``firewallRevision`` has changed, at most once a second. It has one reader.
    package nonisolated let firewallEvents = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
    var mirror = KernelMirror()
    /// Yields after each change to the host's firewall. It has one reader.
    package nonisolated let mirrorEvents = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
    private var userChains: UserChainKeeper
    private var presence = AddressPresence()
    /// Yields, for each subnet to which a port is limited, whether the node has an address in it. It has one reader.
    package nonisolated let addressEvents = AsyncStream<[String: Bool]>.makeStream(bufferingPolicy: .bufferingNewest(1))
    var ipv6: KernelIPv6
    var policy: KernelPolicy
    var egress = KernelEgress()
    var metadataPins = MetadataPins()
    /// By network: the table that hands connections to the daemon.
    var redirectRules: [String: String] = [:]
    /// What notifications have pointed to since the last repair.
    private var damage = SuspectedDamage()
    /// The failures of the last plan, which are not logged again.
    private var loggedFailures: Set<String> = []
    /// VXLAN identifiers that somebody else's device on this host holds.
    var contested: Set<UInt32> = []
    /// By network: the bridge ports of sandboxes removed since the last look. They go when the kernel has cleared the
    /// namespace away, and a restarted container may have a new one meanwhile.
    var departing: [String: Set<Int32>] = [:]

    nonisolated let sweeper: FlowSweeper
    let endedTasks = EndedTaskSweep()

    package init(configuration: Configuration, logger: Logger) {
        (self.configuration, self.logger) = (configuration, logger)
        let sweeper = FlowSweeper(logger: logger)
        self.sweeper = sweeper
        ipv6 = KernelIPv6(configuration: configuration, sweeper: sweeper, logger: logger)
        policy = KernelPolicy(logger: logger)
        firewall = HostFirewall(
            namespace: configuration.hostNamespace, prefix: configuration.namePrefix, logger: logger)
        userChains = UserChainKeeper(
            namespace: configuration.hostNamespace, hold: configuration.userChainHold, logger: logger)
    }

    // MARK: - Life

    /// Checks what the kernel offers, prepares the host, and adopts what an earlier daemon left.
    /// - Throws: `.failedPrecondition` with the module or privilege that is missing.
    package func start() throws(SwarmError) {
        guard configuration.namePrefix.utf8.count <= 6, !configuration.namePrefix.isEmpty else {
            throw SwarmError(
                .invalidArgument, "a link name prefix has 1 to 6 bytes: \(configuration.namePrefix)")
        }
        try inHost { () throws(SwarmError) in try KernelModules.load() }
        for directory in ["", "/netns", "/networks"] {
            try makeDirectory(configuration.runDirectory + directory)
        }
        userChains.start()
        host = try inHost { () throws(SwarmError) in
            // All namespaces of a machine share one neighbour table, which is made for a LAN; beyond its size nobody
            // finds anybody. Only the machine's first namespace has these settings.
            for (name, value) in [("gc_thresh3", 32_768), ("gc_thresh2", 16_384), ("gc_thresh1", 4096)] {
                for family in ["ipv4", "ipv6"] { Sysctl.raise("net/\(family)/neigh/default/" + name, to: value) }
            }
            return try NamespaceHandles(networkID: nil)
        }
        try observe()
        policy.adopt(observed.networks.keys)
        egress.adopt(observed.networks.keys)
        metadataPins.uncertain = Set(observed.networks.keys)
    }

    /// Makes the kernel match; one bad object never keeps the others from being applied.
    /// - Parameter onNamespace: called with the ID of each container whose namespace has just been created.
    package func apply(
        _ desired: DesiredNetworking, onNamespace: @Sendable (String) -> Void = { _ in }
    ) -> NetworkReport {
        // Nothing is known of the kernel then, and a plan would replace the namespaces of running containers.
        guard host != nil else { return NetworkReport(host: "the network adapter is not started") }
        let old = self.desired
        self.desired = desired
        // After the rules: a connection that chooses again must not find the same task.
        defer {
            forgetLost(old, desired)
            if let old { forgetEnded(old, desired) }
        }
        // A new network or address is planned against the host's routes and links as they are now.
        let isNew = desired.networks.contains { $0.value.parent == nil && observed.networks[$0.key] == nil }
        if isNew || desired.tunnel?.address != old?.tunnel?.address { try? observeHost() }
        egress.prepare(for: desired, &nftables)
        var report = carryOut(NetworkPlanner.plan(desired, from: observed, applied: applied), onNamespace).report
        applyIPv6(desired, &report)
        replyTables.apply(desired, &observed)
        applyPolicy(desired, &report)
        applyEgress(desired, &report)
        applyMetadataPins(desired)
        presence.setPorts(desired.publishedPorts)
        reportAddresses()
        return report
    }

    private func reportAddresses() {
        guard let socket = host?.netlink, let found = presence.update(observed, socket: socket) else { return }
        addressEvents.continuation.yield(found)
    }

    /// The ports that are limited to some addresses, and reserved on all of those.
    package var portsOnOwnAddresses: [PublishedPort.Key] {
        let (limits, reserved) = (observed.hostRuleset?.limits ?? [:], observed.reservedPorts)
        return limits.filter { reserved.isSuperset(of: $0.value.sockets) }.map(\.key)
    }

    /// Whether a table's `DOCKER-USER` gets no jump yet, and the programs of those that have rules there.
    package var holdsUserChains: Bool { userChains.isHolding }
    package var heldUserChains: [String] { userChains.heldPrograms() }
    /// Gives those rules their effect.
    package func releaseUserChains() { log(userChains.release()) }

    /// The rules in `DOCKER-USER` that have no effect.
    package var userChainFindings: [Finding] { userChains.findings(for: desired?.publishedPorts ?? [], observed) }

    /// Follows every IPv4 plan. Returns what was done.
    @discardableResult private func applyIPv6(_ desired: DesiredNetworking, _ report: inout NetworkReport) -> [String] {
        guard let socket = host?.netlink else { return [] }
        defer { loadMirror() }
        return ipv6.apply(desired, &observed, ipv6Context(socket), nftables: &nftables, report: &report)
    }

    private var replyTables: ReplyTableLoader { .init(runDirectory: configuration.runDirectory, logger: logger) }

    func ipv6Context(_ host: NetlinkSocket) -> KernelIPv6.Context {
        KernelIPv6.Context(host: host, networks: networkHandles, reservations: reservations)
    }

    /// Compares all links and routes with the last desired state and repairs what differs, including the changes that
    /// the kernel sends no notification for.
    /// - Returns: what was repaired.
    package func repair() -> [String] {
        guard desired != nil else { return [] }
        readEvents(eventSockets)
        damage.firewall = true
        defer { departing = [:] }
        return repairDamage(isThorough: true).repairs
    }

    var eventSockets: [EventSocket] { (host?.events ?? []) + networkHandles.values.flatMap(\.events) }

    /// - Returns: whether anything needs a repair.
    @discardableResult func readEvents(_ sockets: [EventSocket]) -> Bool {
        for socket in sockets {
            let id = socket.networkID
            let own = (id.map { networkHandles[$0] } ?? host)?.netlink.port ?? 0
            let links = portLinks
            let isFirewallChanged = damage.read(socket, ownPort: own) { index in
                links.values.contains { $0.index == index && $0.networkID == id }
            }
            if isFirewallChanged { noteFirewallChange() }
        }
        if damage.firewall { (firewallChanges, observed.statelessPort) = (firewallChanges + 1, nil) }
        return desired != nil && !damage.isEmpty
    }

    /// Nil on a node without tunnels.
    package var firewallRevision: FirewallRevision? {
        desired?.tunnel.map {
            FirewallRevision(
                tunnelPort: $0.port, changes: firewallChanges, legacyFingerprint: firewall.legacyFingerprint)
        }
    }

    func reportFirewallChange() {
        let revision = firewallRevision
        if exchange(&reportedRevision, with: revision) != revision { firewallEvents.continuation.yield() }
    }

    /// Sets whether the host tracks tunnel packets, unless the firewall has changed since `revision`.
    package func setTunnelTracking(_ isTracked: Bool, for revision: FirewallRevision) {
        let port = isTracked ? nil : revision.tunnelPort
        guard revision == firewallRevision, port != observed.statelessPort, let desired else { return }
        observed.statelessPort = port
        _ = apply(desired)
    }

    /// - Parameter isThorough: whether to look at everything, and not only at what notifications pointed to.
    func repairDamage(isThorough: Bool) -> (repairs: [String], hasFailed: Bool) {
        guard let desired else { return ([], false) }
        let damage = self.damage
        if damage.hostRules { observed.hostRuleset = nil }
        if damage.mirrorRules { mirror.suspect() }
        // This comes before the ports are published again.
        loadMirror()
        if damage.hostIPv6Rules { observed.ipv6.ruleset = nil }
        for id in damage.networkRules {
            observed.networks[id]?.balancer = nil
            observed.networks[id]?.gatewayTable = nil
            policy.suspect(id)
            egress.suspect(id)
            metadataPins.uncertain.insert(id)
            restoreRedirects(inNetwork: id)
        }
        do throws(SwarmError) {
            if isThorough {
                try observe(sandboxesMax: Self.sandboxesPerRepair)
            } else {
                for id in damage.networkLinks where observed.networks[id] != nil { try observeNetwork(id) }
                try observeHost()
            }
        } catch {
            logger.warning("failed to read the kernel's network state", metadata: ["error": "\(error)"])
            return ([], true)
        }
        self.damage = SuspectedDamage()
        var (report, done) = carryOut(NetworkPlanner.plan(desired, from: observed))
        // While a port cannot be reserved, every plan loads the host's rules again without changing them.
        var repairs = done.filter { operation in
            if case .setHostRuleset = operation { damage.hostRules } else { true }
        }.map(\.summary)
        repairs += applyIPv6(desired, &report)
        repairs += replyTables.apply(desired, &observed)
        repairs += applyPolicy(desired, &report) + applyEgress(desired, &report)
        applyMetadataPins(desired)
        if damage.firewall { repairs += userChains.update(isThorough: true) }
        if damage.firewall, let isOpen = firewall.isOpen { repairs += firewall.update(isOpen: isOpen) }
        if damage.firewall, ipv6.firewall.isOpen == true { repairs += ipv6.firewall.update(isOpen: true) }
        log(repairs)
        return (repairs + repairSettings(), report.host != nil || !report.networks.isEmpty)
    }

    /// Repairs what the kernel sends no notification for and is cheap to read.
    @discardableResult func repairSettings() -> [String] {
        guard desired != nil else { return [] }
        let names = observed.networks.values.compactMap(\.uplink?.name)
        let settings = (try? uplinkDevice().restoreSettings(of: names)) ?? []
        var repairs = settings.map { "enabled sysctl \($0)" } + userChains.update(isThorough: false)
        repairs += firewall.updateLegacy() + ipv6.firewall.updateLegacy()
        if exchange(&mirror.legacyTables, with: userChains.fingerprints) != mirror.legacyTables { noteFirewallChange() }
        reportAddresses()
        log(repairs)
        return repairs
    }

    private func log(_ repairs: [String]) {
        for line in repairs { logger.warning("network repaired", metadata: ["network.repair": "\(line)"]) }
    }

    /// The subnet of a network that exists in the kernel.
    package func subnet(ofNetwork id: String) -> IPv4Subnet? { observed.networks[id]?.gateway?.canonical }

    /// By service: the new connections that this node has balanced since the canary's share last changed.
    package func canaryConnections() throws(SwarmError) -> [String: CanaryConnections] {
        var counts: [String: CanaryConnections] = [:]
        for (id, network) in observed.networks
        where network.balancer?.hasCanary == true || network.gatewayTable?.hasCanary == true {
            CanaryCounter.add(try nftables.run("list counters", in: networkPath(id)), to: &counts)
        }
        return counts
    }

    /// Closes all handles. With `removeEverything` no namespace, link, route, rule or mount of ours is left.
    package func shutdown(removeEverything: Bool) {
        mirror = KernelMirror()
        if removeEverything {
            try? observe()
            var report = carryOut(NetworkPlanner.plan(DesiredNetworking(), from: observed)).report
            applyIPv6(DesiredNetworking(), &report)
            _ = try? nftables.run(WholeTable.removal(of: HostRuleset.tableName), in: configuration.hostNamespace)
            _ = try? nftables.run(WholeTable.removal(of: MirrorTable.tableName), in: configuration.hostNamespace)
            userChains.remove()
            for directory in ["/netns", "/networks", ""] {
                removeDirectory(configuration.runDirectory + directory)
            }
        }
        (desired, applied) = (nil, nil)
        networkHandles = [:]
        nftables = NFTablesPool()
        portLinks = [:]
        egress = KernelEgress()
        policy = KernelPolicy(logger: logger)
        ipv6.stopRelay()
        reservations = [:]
        observed = ObservedNetworking()
        host = nil
    }

    private func carryOut(
        _ plan: NetworkPlanner.Plan, _ onNamespace: (String) -> Void = { _ in }
    ) -> (report: NetworkReport, done: [NetworkOperation]) {
        var report = NetworkReport()
        var done: [NetworkOperation] = []
        for (subject, words) in plan.refusals { report.add(subject, words) }
        var failures = Set(report.ports.values)
        for refusal in failures.subtracting(loggedFailures).sorted() {
            logger.warning("a port is not published on this node", metadata: ["error": "\(refusal)"])
        }
        defer { (loggedFailures, newNamespaces) = (failures, []) }
        // An empty namespace depends on nothing, and is all that the creation of its container waits for.
        let namespaces = plan.operations.filter { $0.createdSandboxID != nil }
        for operation in namespaces + plan.operations.filter({ $0.createdSandboxID == nil }) {
            observed.ipv6.discard(before: operation)
            do throws(SwarmError) {
                try perform(operation)
                done.append(operation)
                if let id = operation.createdSandboxID { onNamespace(id) }
                logger.debug("network operation", metadata: ["network.operation": "\(operation.summary)"])
            } catch {
                report.add(operation.subject, error.description)
                failures.insert(error.description)
                guard !loggedFailures.contains(error.description) else { continue }
                logger.warning(
                    "network operation failed",
                    metadata: ["network.operation": "\(operation.summary)", "error": "\(error)"])
            }
        }
        applied = report.networks.isEmpty && report.sandboxes.isEmpty ? desired : nil
        return (report, done)
    }

    // MARK: - Places

    /// The file to give to the container runtime as the container's network namespace.
    package nonisolated func namespacePath(of sandboxID: String) -> String {
        "\(configuration.runDirectory)/netns/\(sandboxID)"
    }

    nonisolated var linkForwarding: LinkForwarding {
        LinkForwarding(directory: configuration.runDirectory + "/forwarding")
    }

    nonisolated func networkPath(_ id: String) -> String { "\(configuration.runDirectory)/networks/\(id)" }

    /// The subnets this host already routes elsewhere, so that no pool hands them out.
    package nonisolated func hostRoutes() -> [IPv4Subnet] {
        do throws(SwarmError) {
            let socket = try inHost { () throws(SwarmError) in try NetlinkSocket() }
            let ours = Set(try socket.links().filter { isDoor($0.name) }.map(\.index))
            // Also in other tables, where VPNs keep theirs. Routes shorter than /8 only override the default route.
            let routed = try socket.routes().filter {
                $0.table != 255 && $0.destination.prefixLength >= 8 && !ours.contains($0.index)
            }.map(\.destination)
            // A link that is down has addresses and no route.
            return try routed + socket.addresses().filter { !ours.contains($0.index) }.map(\.subnet.canonical)
        } catch {
            logger.warning("failed to read the host's routes", metadata: ["error": "\(error)"])
            return []
        }
    }

    nonisolated func inHost<Value: Sendable>(
        _ body: @escaping @Sendable () throws(SwarmError) -> Value
    ) throws(SwarmError) -> Value {
        try openInNetworkNamespace(configuration.hostNamespace, body)
    }

    nonisolated func isDoor(_ name: String) -> Bool { name.hasPrefix(configuration.namePrefix) }
}

extension NetworkOperation {
    fileprivate var createdSandboxID: String? { if case .createSandbox(let sandbox) = self { sandbox.id } else { nil } }
}
