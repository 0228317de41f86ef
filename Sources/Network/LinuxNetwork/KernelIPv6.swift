import LoadBalancer
import Logging
import Overlay
import SwarmCore

/// Makes the kernel's IPv6 state match the desired networking, after ``KernelNetwork`` has done so for IPv4.
struct KernelIPv6 {
    /// The parts of ``KernelNetwork`` that the steps need.
    struct Context {
        var host: NetlinkSocket
        var networks: [String: KernelNetwork.NamespaceHandles]
        var reservations: [PublishedPort.Key: PortReservation]
    }

    private let configuration: KernelNetwork.Configuration
    private let logger: Logger
    private let sweeper: FlowSweeper
    private let forwarding: IPv6Forwarding
    var firewall: HostFirewall
    private var relay: PortRelay?
    /// The warnings of the last pass, which are not logged again.
    private var warnings: Set<String> = []

    init(configuration: KernelNetwork.Configuration, sweeper: FlowSweeper, logger: Logger) {
        (self.configuration, self.sweeper, self.logger) = (configuration, sweeper, logger)
        forwarding = IPv6Forwarding(directory: configuration.runDirectory + "/forwarding6")
        firewall = HostFirewall(
            namespace: configuration.hostNamespace, prefix: configuration.namePrefix, family: .ipv6, logger: logger)
    }

    /// Only the containers of dual-stack networks fail with IPv6. Other failures are logged, and returns what was done.
    mutating func apply(
        _ desired: DesiredNetworking, _ observed: inout ObservedNetworking, _ context: Context,
        nftables: inout NFTablesPool, report: inout NetworkReport
    ) -> [String] {
        var (done, warnings): ([String], Set<String>) = ([], [])
        let links: IPv6LinkPlanner = IPv6LinkPlanner(desired, from: observed)
        for (id, reason) in links.refusals { report.add(.network(id), reason) }
        func carryOut(_ operations: [IPv6Operation]) {
            for operation in operations {
                do throws(SwarmError) {
                    try perform(operation, &observed.ipv6, context, &nftables)
                    done.append(operation.summary)
                } catch {
                    switch operation {
                    case .setSandbox(let id, _): report.add(.sandbox(id), error.description)
                    case .setNetwork(let id, _) where desired.networks[id]?.isIngress == false:
                        report.add(.network(id), error.description)
                    default: break
                    }
                    warnings.insert(error.description)
                }
            }
        }
        carryOut(links.operations)
        carryOut(IPv6HostPlanner(desired, from: observed).operations)
        if !observed.ipv6.host.isEnabled {
            for network in desired.networks.values where network.ipv6 != nil && !network.isInternal {
                warnings.insert(
                    "IPv6 is disabled on this host, so network \(network.name) has no IPv6 egress or published ports "
                        + "here; set net.ipv6.conf.all.disable_ipv6 to 0")
            }
        }
        for warning in warnings.subtracting(self.warnings).sorted() {
            logger.warning("IPv6 is not fully configured", metadata: ["error": "\(warning)"])
        }
        self.warnings = warnings
        return done
    }

    /// Refuses a port that was published for IPv6 only on a host without IPv6.
    static func check(_ key: PublishedPort.Key, _ host: IPv6Host) throws(SwarmError) {
        guard key.ipv6Address != nil, !host.isEnabled else { return }
        throw SwarmError(
            .failedPrecondition,
            "cannot publish port \(key): IPv6 is disabled on this host; enable it, or publish on an IPv4 address")
    }

    /// Must come before the port's reservation is released.
    mutating func release(_ key: PublishedPort.Key, _ observed: inout ObservedIPv6) {
        if observed.relays.removeValue(forKey: key) != nil { relay?.remove(key) }
    }

    mutating func stopRelay() { relay = nil }

    // MARK: - Steps

    private mutating func perform(
        _ operation: IPv6Operation, _ observed: inout ObservedIPv6, _ context: Context, _ nftables: inout NFTablesPool
    ) throws(SwarmError) {
        let (forwarding, namespace): (IPv6Forwarding, String?) = (forwarding, configuration.hostNamespace)
        switch operation {
        case .setNetwork(let id, let wanted):
            try IPv6Namespace.set(
                wanted, from: observed.networks[id] ?? IPv6Network(), socket: try socket(of: id, context),
                path: networkPath(id))
            observed.networks[id] = wanted == IPv6Network() ? nil : wanted
        case .setUplink(let id, let uplink, let wanted):
            if wanted != IPv6Uplink() { try enable(uplink) }
            if wanted.isConnected == true {
                try openInNetworkNamespace(networkPath(id)) { () throws(SwarmError) in
                    try IPv6Namespace.enable(link: Names.uplink)
                }
            }
            try device(uplink, of: id, context).set(wanted, from: observed.uplinks[id] ?? IPv6Uplink())
            observed.uplinks[id] = wanted
        case .installTranslator(let id, let uplink):
            try enable(uplink)
            try device(uplink, of: id, context).installTranslator()
            observed.translators.insert(id)
        case .setSandbox(let id, let wanted):
            try IPv6Namespace.set(
                wanted, from: observed.sandboxes[id] ?? IPv6Sandbox(), path: "\(configuration.runDirectory)/netns/\(id)"
            )
            observed.sandboxes[id] = wanted == IPv6Sandbox() ? nil : wanted
        case .setRuleset(let ruleset): try load(ruleset, &observed, &nftables)
        case .setLinkForwarding(let names, let isOn):
            if isOn { try requireRules(observed) }
            try openInNetworkNamespace(namespace) { () throws(SwarmError) in
                for name in names { try forwarding.links.set(name, isOn: isOn) }
            }
            for index in observed.host.links.indices where names.contains(observed.host.links[index].name) {
                observed.host.links[index].isForwarding = isOn
            }
        case .setHostForwarding(let isOn):
            if isOn { try requireRules(observed) }
            let names: [String] = try context.host.links().map(\.name)
            try openInNetworkNamespace(namespace) { () throws(SwarmError) in
                try forwarding.setHost(isOn: isOn, links: names)
            }
            observed.host.forwarding = isOn ? .ours : .off
        case .setRelays(let wanted): try setRelays(wanted, &observed, context)
        }
    }

    private func requireRules(_ observed: ObservedIPv6) throws(SwarmError) {
        guard observed.ruleset == nil else { return }
        throw SwarmError(.failedPrecondition, "IPv6 forwarding stays off until the rules that restrict it are loaded")
    }

    private func enable(_ uplink: Uplink) throws(SwarmError) {
        let name: String = uplink.name(prefix: configuration.namePrefix)
        try openInNetworkNamespace(configuration.hostNamespace) { () throws(SwarmError) in
            try IPv6Namespace.enable(link: name)
            try Self.enableForwarding(on: name)
        }
    }

    /// Writing 0 to `all.forwarding` clears this setting on every link.
    private static func enableForwarding(on uplink: String) throws(SwarmError) {
        let setting: String = "net/ipv6/conf/\(uplink)/force_forwarding"
        if Sysctl.read(setting) == 0 { try Sysctl.writePath(setting, "1", isRequired: false) }
    }

    private mutating func load(
        _ ruleset: IPv6HostRuleset, _ observed: inout ObservedIPv6, _ nftables: inout NFTablesPool
    ) throws(SwarmError) {
        let (old, prefix, namespace) = (observed.ruleset, configuration.namePrefix, configuration.hostNamespace)
        observed.ruleset = nil
        let steps: [String]? = old.flatMap { ruleset.transactions(from: $0, prefix: prefix) }
        if ruleset.isEmpty {
            try nftables.run(WholeTable.removal(of: IPv6HostRuleset.tableName), in: namespace)
        } else if steps?.allSatisfy({ (try? nftables.run($0, in: namespace)) != nil }) != true {
            try nftables.replace(ruleset.replacement(prefix: prefix), in: namespace)
        }
        observed.ruleset = ruleset
        if let sweep = IPv6FlowFilter(from: old, to: ruleset, ownAddresses: observed.host.attachedSubnets) {
            let sweeper: FlowSweeper = sweeper
            Task { await sweeper.forget(.udp, in: namespace, ipv6: sweep.standIn, where: sweep.isStale) }
        }
        guard firewall.isOpen != ruleset.isForwarding else { return }
        for change in firewall.update(isOpen: ruleset.isForwarding) { logger.info("\(change)") }
    }

    private mutating func setRelays(
        _ wanted: [PublishedPort.Key: HostRuleset.Target], _ observed: inout ObservedIPv6, _ context: Context
    ) throws(SwarmError) {
        for key in observed.relays.keys where wanted[key] == nil { release(key, &observed) }
        if relay == nil {
            relay = try PortRelay(namespace: configuration.hostNamespace)
            logger.info("swarmd relays IPv6 clients of published ports, because the kernel cannot translate them here")
        }
        var failure: SwarmError?
        for (key, target) in wanted where observed.relays[key] != target {
            guard let reservation = context.reservations[key] else { continue }
            do throws(SwarmError) {
                try relay?.open(key, on: reservation, to: target)
                observed.relays[key] = target
            } catch { failure = failure ?? error }
        }
        if let failure { throw failure }
    }

    private func networkPath(_ id: String) -> String { "\(configuration.runDirectory)/networks/\(id)" }

    private func socket(of id: String, _ context: Context) throws(SwarmError) -> NetlinkSocket {
        guard let socket = context.networks[id]?.netlink else {
            throw SwarmError(.notFound, "network \(id) has no namespace on this node")
        }
        return socket
    }

    private func device(_ uplink: Uplink, of id: String, _ context: Context) throws(SwarmError) -> IPv6UplinkDevice {
        let name: String = uplink.name(prefix: configuration.namePrefix)
        return try IPv6UplinkDevice(
            uplink, outerEnd: try context.host.links().first { $0.name == name }, host: context.host,
            inner: try socket(of: id, context))
    }

    // MARK: - Observation

    /// Reads the host's IPv6 state and that of every uplink. `links` are all links of the host.
    func observeHost(_ observed: inout ObservedNetworking, links: [NetlinkSocket.Link], _ context: Context)
        throws(SwarmError)
    {
        let uplinks: [NetlinkSocket.Link] = links.filter { $0.name.hasPrefix(configuration.namePrefix) }
        let own: Set<Int32> = Set(uplinks.map(\.index))
        var host: IPv6Host = try readSettings(of: links.filter { !own.contains($0.index) && $0.name != "lo" })
        (observed.ipv6.uplinks, observed.ipv6.translators) = ([:], [])
        defer { observed.ipv6.host = host }
        guard host.isSupported else { return }
        let netlink: NetlinkIPv6 = NetlinkIPv6(context.host)
        let state: IPv6UplinkDevice.HostState = .init(
            addresses: try netlink.addresses(), routes: try netlink.routes(), neighbours: try netlink.neighbours())
        host.attachedSubnets = state.addresses.filter { !own.contains($0.index) }.map(\.subnet)
        host.routedSubnets = state.routes.filter { !own.contains($0.index) && $0.destination.prefixLength > 0 }
            .map(\.destination)
        host.isEnabled = !host.attachedSubnets.isEmpty
        host.hasLoopback = host.attachedSubnets.contains(NetlinkIPv6.loopback)
        var active: [String] = []
        for link in uplinks {
            guard let id = link.alias, let found = observed.networks[id]?.uplink, found.isWorking,
                let uplink = found.uplink, let inner = context.networks[id]?.netlink,
                observed.ipv6.networks[id] != nil
                    || state.routes.contains(where: { $0.index == link.index && $0.isStatic }),
                let device = try? IPv6UplinkDevice(uplink, outerEnd: link, host: context.host, inner: inner)
            else { continue }
            observed.ipv6.uplinks[id] = try device.observe(state)
            if try device.hasTranslator(state) { observed.ipv6.translators.insert(id) }
            active.append(link.name)
        }
        guard !active.isEmpty else { return }
        try openInNetworkNamespace(configuration.hostNamespace) { [active] () throws(SwarmError) in
            for name in active { try Self.enableForwarding(on: name) }
        }
    }

    private func readSettings(of links: [NetlinkSocket.Link]) throws(SwarmError) -> IPv6Host {
        let (forwarding, mayUseLinks): (IPv6Forwarding, Bool) = (forwarding, configuration.usesIPv6LinkForwarding)
        return try openInNetworkNamespace(configuration.hostNamespace) { () throws(SwarmError) in
            var host: IPv6Host = IPv6Host()
            host.isSupported = Sysctl.exists("net/ipv6/conf/all")
            host.hasLinkForwarding = mayUseLinks && forwarding.links.isOn("all") != nil
            host.forwarding = forwarding.state()
            host.links = links.filter { Sysctl.exists("net/ipv6/conf/\($0.name)") }.map { link in
                let isOn: Bool = forwarding.links.isOn(link.name) == true
                var found: ObservedHost.Link = .init(name: link.name, isBridge: link.isBridge, isForwarding: isOn)
                found.isForwardingForOthers = isOn && !forwarding.links.isOurs(link.name)
                return found
            }
            return host
        }
    }
}
