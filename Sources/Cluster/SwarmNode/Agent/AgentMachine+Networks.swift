import Dispatching
import Execution
import LoadBalancer
import NameService
import Overlay
import Ports
import SwarmCore
import SwarmModel

/// From assignments and local task states to what the kernel and the resolvers must hold.
extension AgentMachine {
    /// The node-local network of containers that join no overlay, as Docker's `bridge`.
    static let localNetworkID = "bridge"
    /// Where tasks' ports without a number get theirs: the upper half of the range of standalone containers, which take
    /// the lowest free one.
    static let chosenPorts: ClosedRange<UInt32> = 46_884...60_999

    /// The next free address of the node-local network, after the highest one given, wrapping around.
    mutating func allocateLocalAddress(for containerID: String, _ task: SwarmTask) {
        guard localAddresses[containerID] == nil, usesLocalNetwork(task) else { return }
        let taken = Set(localAddresses.values)
        let first = facts.localSubnet.network.advanced(by: 2)
        // Standalone containers have the upper half.
        let half = Int(facts.localSubnet.broadcast.value - facts.localSubnet.network.value) / 2
        let last = facts.localSubnet.network.advanced(by: half - 1)
        // Ended containers may have addresses of the subnet that the network had before a reboot.
        let start = taken.filter { first <= $0 && $0 < last }.max().map { $0.advanced(by: 1) } ?? first
        let candidates = [start...last, first...last]
        for range in candidates {
            var candidate = range.lowerBound
            while candidate <= range.upperBound {
                if !taken.contains(candidate) {
                    localAddresses[containerID] = candidate
                    return
                }
                candidate = candidate.advanced(by: 1)
            }
        }
    }

    func usesLocalNetwork(_ task: SwarmTask) -> Bool {
        guard networkMode(task) == nil else { return false }
        return overlayAttachments(task).allSatisfy { $0.network.spec.ingress == true }
            && !overlayAttachments(task).contains { $0.network.spec.ingress == true }
    }

    /// `host` or `none` when the task asked for one of those instead of a network of its own.
    func networkMode(_ task: SwarmTask) -> String? {
        let targets = (task.spec.networks ?? []).compactMap(\.target)
        return targets.first { $0 == "host" || $0 == "none" }
    }

    func overlayAttachments(_ task: SwarmTask) -> [NetworkAttachment] { task.networksAttachments ?? [] }

    var serviceIndexInput: ServiceNetworkIndex.Input {
        var input = ServiceNetworkIndex.Input(
            surroundings: NetworkSurroundings(
                nodeID: assignment?.nodeID ?? "", networks: assignment?.networks ?? [], peers: peers,
                unreachable: unreachable),
            services: assignment?.services ?? [], localEndpoints: index.endpoints, excluded: external.excluded)
        // Standalone containers of this node, each under its own attachment's identifier.
        for id in attached {
            guard let task = attachments[id] else { continue }
            let endpoint = TaskEndpoint(task, containerID: task.attachedContainerID ?? "", node: facts.hostname)
            input.localEndpoints[id] = [endpoint]
        }
        return input
    }

    /// The addresses that managers have given standalone containers of this node; nil while no manager has told.
    package var containerAttachments: [ContainerAttachment]? {
        // Before that an address given by this node would look like none.
        guard assignment != nil, knowsContainers else { return nil }
        return attachments.keys.sorted().compactMap { id in
            guard let task = attachments[id], let containerID = task.attachedContainerID,
                let attachment = task.networksAttachments?.first
            else { return nil }
            let spec = attachment.network.spec
            let address = attachment.addresses?.first
            guard address != nil || spec.isConfiguredByNodes else { return nil }
            var given = ContainerAttachment(
                id: id, containerID: containerID, networkID: attachment.network.id, networkName: spec.name,
                isInternal: spec.isInternal == true, address: address ?? LocalNetwork.noSubnet)
            given.ipv6Address = address.flatMap { attachment.network.ipv6Mapping?.interfaceAddress(for: $0.address) }
            if address == nil { given.refusal = refusal(of: task, on: attachment.network) }
            return given
        }
    }

    /// `services` must have been updated to ``serviceIndexInput``.
    func desiredNetworking(_ services: ServiceNetworkIndex) -> DesiredNetworking {
        guard let assignment else {
            return DesiredNetworking(networks: [:], sandboxes: [:], publishedPorts: [])
        }
        var networks: [String: DesiredNetwork] = [:]
        for network in assignment.networks {
            guard network.spec.isOverlay else {
                networks[network.id] = ownNetwork(network)
                continue
            }
            guard let subnet = network.subnet, let gateway = network.gateway else { continue }
            let isIngress = network.spec.ingress == true
            var desired = DesiredNetwork(
                id: network.id, name: network.spec.name, subnet: subnet, gateway: gateway,
                mtu: mtu(of: network),
                vni: network.vni, isInternal: network.spec.isInternal == true, isIngress: isIngress,
                nodeAddress: isIngress ? subnet.broadcast.advanced(by: -1) : nil, services: [])
            if !isIngress { desired.services = services.virtualServices[network.id] ?? [] }
            if facts.dataPathAddress != nil { desired.remotes = services.remotes[network.id] ?? [:] }
            desired.lost = services.lost(on: network.id)
            desired.ipv6 = network.ipv6Mapping
            desired.isEncrypted = network.spec.isEncrypted
            if isIngress, desired.ipv6 == nil,
                services.publishesDualStackTask || assignment.networks.contains(where: { $0.ipv6Subnet != nil })
            {
                desired.ipv6 = IPv6Mapping(ingress: subnet)
            }
            networks[network.id] = desired
        }
        let sandboxes = index.sandboxes
        if !index.tasksOnLocalNetwork.isEmpty {
            networks[Self.localNetworkID] = DesiredNetwork(
                id: Self.localNetworkID, name: Self.localNetworkID, subnet: facts.localSubnet,
                gateway: facts.localSubnet.network.advanced(by: 1), mtu: DesiredNetwork.bridgeMTUMax, vni: nil,
                isInternal: false, isIngress: false, nodeAddress: nil, services: [])
        }
        var desired = DesiredNetworking(
            networks: networks, sandboxes: sandboxes,
            publishedPorts: PortModeChange.merge(mesh: services.publishedPorts, host: hostModePorts()),
            tunnel: tunnel(services))
        desired.untouched = Set((found ?? [:]).values.filter { $0.state != .exited }.map(\.id))
        return desired
    }

    // MARK: Other nodes

    /// Whether another node that lives may send the task anything: by its networks, or by the routing mesh.
    func isKnownElsewhere(_ id: ObjectID) -> Bool {
        guard let task = tasks[id], !overlayAttachments(task).isEmpty else { return false }
        return peers.keys.contains { !unreachable.contains($0) }
    }

    private func tunnel(_ services: ServiceNetworkIndex) -> DesiredTunnel? {
        guard let own = facts.dataPathAddress else { return nil }
        var nodes = Set(peers.values).union(services.nodes)
        nodes.remove(own)
        return DesiredTunnel(address: own, port: facts.dataPathPort, peers: nodes)
    }

    /// Docker's option names the underlay's packet size, of which an overlay loses what the tunnel adds.
    private func mtu(of network: Network) -> Int {
        let overhead = network.spec.isEncrypted ? EncryptedTunnel.overhead : DesiredTunnel.overhead
        let asked = network.spec.askedPacketSize.map { max($0 - overhead, NetworkPlanner.smallestMTU) }
        guard facts.dataPathAddress != nil else { return min(asked ?? facts.mtu, facts.mtu) }
        return asked ?? 65_535 - DesiredTunnel.overhead
    }

    /// The ports on which all serving tasks of the task's service listen; nil if none of them is known.
    func commonPorts(beside task: SwarmTask) -> [TaskPort]? {
        task.serviceID.flatMap(serviceIndex.commonPorts)?.filter { !task.options.readyIgnorePorts.contains($0) }
    }

    /// The task's part of the node's networking; nil when it has none.
    func indexEntry(of id: ObjectID) -> TaskNetworkIndex.Entry? {
        guard let machine = machines[id], machine.needsNetwork, let task = tasks[id], task.partnerID == nil else {
            return nil
        }
        var entry = TaskNetworkIndex.Entry(containerID: machine.containerID, serviceID: task.serviceID)
        entry.hasHostModePorts = !machine.hostModePorts.isEmpty
        if machine.isServing || machine.nameClaim != nil {
            entry.endpoint = TaskEndpoint(task, containerID: machine.containerID, node: facts.hostname)
            entry.endpoint?.isServing = machine.isServing
            entry.endpoint?.nameClaim = machine.nameClaim
            if machine.isServing { entry.endpoint?.listening = TaskListening(of: task, with: machine.status) }
            if task.options.hasPrimaryProbe {
                entry.endpoint?.role = machine.status.claimsPrimary ? .primary : .replica
            }
        }
        guard networkMode(task) == nil else { return entry }
        entry.sandbox = sandbox(for: task, machine.containerID)
        if sidecars.mayChangeRoutes(task, in: self) {
            let ports: [PortConfig] = (task.endpoint?.spec.ports ?? []).filter { $0.effectiveProtocol == "tcp" }
            let targets: [UInt16] = ports.compactMap { UInt16(exactly: $0.targetPort ?? 0) }
            entry.sandbox?.ownRouting = OwnRouting(targetPorts: targets)
        }
        let limit = EgressLimit(task, isClosed: sidecars.hasEndedVPN(id, in: self))
        entry.sandbox?.egressLimit = limit
        entry.sandbox?.reachesMetadata = task.imposedRules?.closesMetadata != true
        guard task.quarantine == nil else {
            // The resolver forwards from outside the container, so it would be a way out.
            entry.scope = ResolverScope(networks: [], forwardsUpstream: false)
            return entry
        }
        let attached = overlayAttachments(task).map(\.network).filter { $0.spec.ingress != true }
        let hasWayOut = attached.isEmpty || overlayAttachments(task).contains { $0.network.spec.isInternal != true }
        entry.scope = ResolverScope(
            networks: attached.map(\.id), forwardsUpstream: hasWayOut && limit?.allowsNothing != true,
            options: task.spec.containerSpec?.dnsConfig?.options ?? [],
            search: task.spec.containerSpec?.dnsConfig?.search ?? [])
        if limit != nil { entry.scope?.hasEgressList = true }
        entry.scope?.serviceID = task.serviceID
        entry.scope?.stack = task.serviceID.flatMap { assignment?.services[id: $0]?.stack }
        if let servers = task.spec.containerSpec?.dnsConfig?.nameservers, !servers.isEmpty {
            entry.upstreams = servers
        }
        return entry
    }

    private func sandbox(for task: SwarmTask, _ containerID: String) -> DesiredSandbox {
        var interfaces: [DesiredInterface] = []
        for attachment in overlayAttachments(task) {
            guard let address = attachment.addresses?.first else { continue }
            interfaces.append(
                DesiredInterface(
                    networkID: attachment.network.id, address: address.address,
                    prefixLength: address.prefixLength, mac: MACAddress(derivedFrom: address.address)))
        }
        let attachments = overlayAttachments(task).map(\.network)
        var defaultNetwork =
            attachments.first { $0.spec.ingress == true }?.id
            ?? attachments.first { $0.spec.isInternal != true }?.id
        if let address = localAddresses[containerID], interfaces.isEmpty {
            interfaces.append(
                DesiredInterface(
                    networkID: Self.localNetworkID, address: address,
                    prefixLength: facts.localSubnet.prefixLength, mac: MACAddress(derivedFrom: address)))
            defaultNetwork = Self.localNetworkID
        }
        var sandbox = DesiredSandbox(id: containerID, interfaces: interfaces, defaultNetwork: defaultNetwork)
        guard task.isIngressLast == true, let ingress = attachments.first(where: { $0.spec.ingress == true })?.id
        else { return sandbox }
        sandbox.interfaces.sort { $0.networkID != ingress && $1.networkID == ingress }
        let own = attachments.first { $0.id != ingress && $0.spec.isOverlay && $0.spec.isInternal != true }
        let ports = (task.endpoint?.spec.ports ?? []).filter { $0.effectiveProtocol != "tcp" }
        sandbox.egress = own.map {
            DesiredEgress(networkID: $0.id, datagramPorts: ports.compactMap { UInt16(exactly: $0.targetPort ?? 0) })
        }
        return sandbox
    }

    /// One entry for each port: while a task replaces another one, both ask for it, and it is the serving one's.
    private func hostModePorts() -> [PublishedPort] {
        var published: [PublishedPort.Key: PublishedPort] = [:]
        for id in index.tasksWithHostModePorts.sorted() {
            guard let machine = machines[id], machine.needsNetwork, let task = tasks[id] else { continue }
            let sandbox = sandbox(for: task, machine.containerID)
            let address = sandbox.interfaces.first { $0.networkID == sandbox.defaultNetwork }?.address
            let addresses: [PortAddress] = task.options.portAddresses
            for port in machine.hostModePorts {
                guard let number = port.publishedPort.flatMap(UInt16.init(exactly:)), number != 0,
                    let target = port.targetPort.flatMap(UInt16.init(exactly:)), let address,
                    let proto = TransportProtocol(rawValue: port.proto ?? "tcp")
                else { continue }
                var entry = PublishedPort(
                    transport: proto, publishedPort: number, targetPort: target, mode: .host,
                    backends: machine.isServing ? [address] : [])
                entry.policy.restrict(port, of: task.serviceID ?? "", to: addresses)
                entry.isDualStack = overlayAttachments(task).contains(where: \.network.isDualStack)
                if published[entry.key]?.backends.isEmpty != false { published[entry.key] = entry }
            }
        }
        return published.keys.sorted().compactMap { published[$0] }
    }

    /// Why one of the ports that the task publishes could not be opened on this node.
    func portFailure(of id: ObjectID, in failures: [PublishedPort.Key: String]) -> String? {
        guard !failures.isEmpty else { return nil }
        var published = tasks[id]?.endpoint?.ports
        if let task = tasks[id], task.endpoint?.spec.isSummary == true {
            published = assignment?.services.first { $0.id == task.serviceID }?.ports
        }
        // A port that is limited to some addresses fails on one of them.
        let reasons = Dictionary(failures.map { ($0.key.onAllAddresses, $0.value) }) { min($0, $1) }
        for port in (published ?? []) + (machines[id]?.hostModePorts ?? []) {
            guard let number = port.publishedPort.flatMap(UInt16.init(exactly:)),
                let transport = TransportProtocol(rawValue: port.effectiveProtocol),
                let reason = reasons[PublishedPort.Key(transport: transport, port: number)]
            else { continue }
            return reason
        }
        return nil
    }

    /// The ports, with a free number for each that was asked for without one.
    mutating func numbered(_ ports: [PortConfig]) -> [PortConfig] {
        guard ports.contains(where: { ($0.publishedPort ?? 0) == 0 }) else { return ports }
        var taken = facts.daemonPorts.union(machines.values.flatMap(\.hostModePorts).compactMap(\.publishedPort))
        for service in assignment?.services ?? [] { taken.formUnion(service.ports.compactMap(\.publishedPort)) }
        var ports = ports
        for index in ports.indices where (ports[index].publishedPort ?? 0) == 0 {
            var number = UInt32.random(in: Self.chosenPorts, using: &generator)
            for _ in Self.chosenPorts where taken.contains(number) {
                number = number < Self.chosenPorts.upperBound ? number + 1 : Self.chosenPorts.lowerBound
            }
            ports[index].publishedPort = number
            taken.insert(number)
        }
        return ports
    }

    // MARK: Names

    /// `services` must have been updated to ``serviceIndexInput``.
    func nameSpaceView(_ services: ServiceNetworkIndex) -> NameSpaceView {
        guard let assignment else { return NameSpaceView() }
        var zones: [String: NetworkZone] = [:]
        for network in assignment.networks where network.spec.ingress != true {
            zones[network.id] = NetworkZone(
                id: network.id, name: network.spec.name, isInternal: network.spec.isInternal == true,
                ipv6: network.ipv6Mapping)
            zones[network.id]?.services = services.records[network.id] ?? []
        }
        return NameSpaceView(
            directory: ServiceDirectory(networks: zones), scopes: index.scopes, upstreams: index.upstreams)
    }
}

extension TaskEndpoint {
    /// The endpoint's names on one network; nil when it has no address there.
    func record(on network: ObjectID, isAttachment: Bool) -> EndpointRecord? {
        guard let address = addresses[network] else { return nil }
        var record = EndpointRecord(
            address: address, taskName: taskName,
            containerName: isAttachment ? taskName : "\(taskName).\(taskID)",
            containerID: containerID,
            aliases: hostname.isEmpty ? [] : [hostname], fallbackRank: nameClaim?.rawValue)
        record.edgePorts = edgePorts
        return record
    }
}
