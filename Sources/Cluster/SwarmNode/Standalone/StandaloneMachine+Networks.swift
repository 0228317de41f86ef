package import LoadBalancer
package import NameService
package import Overlay
import Ports
package import SwarmCore
import SwarmModel

/// What standalone containers add to the kernel's networks and to names.
package struct StandaloneNetworking: Sendable, Equatable {
    package var networks: [String: DesiredNetwork] = [:]
    package var sandboxes: [String: DesiredSandbox] = [:]
    package var ports: [PublishedPort] = []
    package var zones: [String: NetworkZone] = [:]
    package var scopes: [String: ResolverScope] = [:]
    package var upstreams: [String: [String]] = [:]
    /// As ``DesiredNetworking/parents``.
    package var parents: Set<String> = []
    package var bridgeGateway: IPv4Subnet?

    /// This node's networking as a whole: tasks' and standalone containers'.
    ///
    /// A port that a standalone container has stays its own, whatever a service publishes later.
    package func merged(
        into desired: DesiredNetworking, _ view: NameSpaceView
    ) -> (DesiredNetworking, NameSpaceView) {
        var (all, names) = (desired, view)
        all.networks.merge(networks) { first, _ in first }
        all.sandboxes.merge(sandboxes) { first, _ in first }
        all.parents.formUnion(parents)
        all.bridgeGateway = bridgeGateway
        let own = PortClaims(ports.map(\.key))
        all.publishedPorts = desired.publishedPorts.filter { !own.conflicts(with: $0.key) } + ports
        names.directory.networks.merge(zones) { first, _ in first }
        names.scopes.merge(scopes) { first, _ in first }
        names.upstreams.merge(upstreams) { first, _ in first }
        return (all, names)
    }
}

/// Addresses, ports and names of standalone containers.
extension StandaloneMachine {
    /// Ports that swarmd chooses from (Linux's own range of ephemeral ports, as Docker).
    static let chosenPorts: ClosedRange<UInt16> = 32_768...60_999
    /// Under this key the kernel's network stands that tasks without an overlay share with standalone containers.
    static let bridgeKey = "bridge"

    /// The network may have another subnet when it is made anew.
    private static let chosenSubnetRefusal = SwarmError(
        .invalidArgument,
        "user specified IP address is supported only when connecting to networks with user configured subnets")

    // MARK: Taking

    /// An address for one endpoint: at once on a network of this node, from the managers on one of the swarm's.
    mutating func take(_ id: String, _ index: Int, at now: Instant) throws(SwarmError) -> [StandaloneEffect] {
        guard var endpoint = members[id]?.wishes.endpoints[index], let member = members[id] else { return [] }
        if let network = localNetwork(endpoint.networkID) ?? localNetwork(endpoint.networkName) {
            guard !network.isConfiguration else {
                throw SwarmError(.permissionDenied, "cannot create endpoint on configuration-only network")
            }
            guard endpoint.wantedAddress == nil || network.hasChosenSubnet != true else {
                throw Self.chosenSubnetRefusal
            }
            (endpoint.networkID, endpoint.networkName, endpoint.isOverlay) = (network.id, network.name, false)
            endpoint.isInternal = network.isInternal
            let address = try freeAddress(on: network, wanted: try endpoint.requiredAddress(on: network))
            endpoint.address = address
            endpoint.ipv6Address = network.ipv6Mapping?.interfaceAddress(for: address.address)
            members[id]?.wishes.endpoints[index] = endpoint
            return []
        }
        guard endpoint.wantedMAC == nil else {
            throw SwarmError(
                .invalidArgument,
                "network \(endpoint.networkName) is a swarm network, which derives MAC addresses from IP addresses: "
                    + "leave --mac-address out")
        }
        endpoint.isOverlay = true
        members[id]?.wishes.endpoints[index] = endpoint
        let target = endpoint.networkID.isEmpty ? endpoint.networkName : endpoint.networkID
        var wish = AttachmentWish(
            network: target, containerName: member.name, aliases: member.aliases(on: endpoint),
            address: endpoint.wantedAddress)
        wish.ipv6Address = endpoint.wantedIPv6Address
        return [.attach(containerID: id, wish)]
    }

    private func freeAddress(on network: LocalNetwork, wanted: IPv4Address?) throws(SwarmError) -> IPv4Subnet {
        var taken: Set<IPv4Address> = []
        for member in members.values {
            for endpoint in member.wishes.endpoints where endpoint.networkID == network.id {
                if let address = endpoint.address?.address { taken.insert(address) }
            }
        }
        // Tasks have the lower half of the node's own network.
        let half = Int(network.subnet.broadcast.value - network.subnet.network.value) / 2
        return try network.freeAddress(
            wanted: wanted, besides: taken, from: network.id == bridge.id ? max(half, 1) : 1)
    }

    /// Every published port of the container gets its number, or none does.
    mutating func takePorts(_ id: String) throws(SwarmError) {
        guard let member = members[id] else { return }
        var taken = PortClaims(occupiedPorts.union(members.values.flatMap { $0.wishes.ports.compactMap(\.key) }))
        var ports = member.wishes.ports
        let wayOut = member.wishes.endpoints.first { !$0.isInternal }
        let address = wayOut.flatMap { localNetwork($0.networkID) }?.portAddress
        for index in ports.indices {
            ports[index].networkAddress = address
            guard let proto = TransportProtocol(rawValue: ports[index].transport) else { continue }
            let asked = ports[index].hostPort
            let binding = ports[index]
            let free =
                asked != 0
                ? asked : Self.chosenPorts.first { !taken.conflicts(with: binding.key(proto, port: $0)) } ?? 0
            let key = binding.key(proto, port: free)
            guard free != 0, !taken.conflicts(with: key) else {
                let open = binding.openAddress
                let host = open.isEmpty ? "0.0.0.0" : key.ipv6Address == nil ? open : "[\(open)]"
                throw SwarmError(
                    .unknown,
                    "driver failed programming external connectivity on endpoint \(member.name) (\(id)): Bind for "
                        + "\(host):\(free) failed: port is already allocated")
            }
            taken.insert(key)
            ports[index].assignedPort = free
        }
        members[id]?.wishes.ports = ports
    }

    // MARK: Managers' word

    mutating func attachAnswered(
        _ id: String, _ network: String, _ result: Result<ObjectID, SwarmError>, at now: Instant
    ) -> [StandaloneEffect] {
        guard let member = members[id], member.wantsAddresses,
            let index = member.wishes.endpoints.firstIndex(where: {
                $0.isOverlay && $0.attachmentID == nil
                    && ($0.networkID == network || $0.networkName == network)
            })
        else { return [] }
        switch result {
        case .success(let attachment):
            members[id]?.wishes.endpoints[index].attachmentID = attachment
            if member.phase == .running { members[id]?.reattachAt = now + Self.retryPause }
            return followAttachments(at: now)
        case .failure(let error):
            let words =
                error.code == .notFound
                ? error.message : "Could not attach to network \(network): \(error.message)"
            let told = SwarmError(error.code, "failed to set up container networking: \(words)")
            if case .attaching = member.phase {
                // Started by its rule and not by a user: managers that are away are waited for.
                guard member.tickets.isEmpty, [.notLeader, .unavailable].contains(error.code) else {
                    return fail(id, told)
                }
                members[id]?.phase = .attaching(until: now + Self.retryPause)
                return []
            }
            if let waiting = members[id]?.connecting.removeValue(
                forKey: member.wishes.endpoints[index].networkName)
            {
                members[id]?.wishes.endpoints.remove(at: index)
                return [.answer(ticket: waiting.ticket, SwarmError(error.code, words))]
            }
            members[id]?.reattachAt = now + Self.retryPause
            return []
        }
    }

    /// Takes over the addresses that have come, and asks again for those that a running container has lost.
    mutating func followAttachments(at now: Instant) -> [StandaloneEffect] {
        guard let attachments else { return [] }
        detaching = detaching.filter { attachments[$0.key] != nil }
        var effects: [StandaloneEffect] = []
        for id in members.keys.sorted() {
            guard let member = members[id], member.wantsAddresses else { continue }
            let isDue = member.reattachAt.map { $0 <= now } ?? true
            var mustAskAgain = false
            for (index, endpoint) in member.wishes.endpoints.enumerated() where endpoint.isOverlay {
                if let attachment = endpoint.attachmentID.flatMap({ attachments[$0] }) {
                    guard let reason = attachment.refusal else {
                        effects += adopt(attachment, id, index)
                        continue
                    }
                    members[id]?.wishes.endpoints[index].attachmentID = nil
                    let refusal = SwarmError(.notFound, reason)
                    effects += attachAnswered(id, endpoint.networkName, .failure(refusal), at: now)
                    mustAskAgain = members[id]?.phase == .running
                    // It may have fewer endpoints now; the others have their turn with the next event.
                    break
                } else if member.phase == .running, isDue {
                    members[id]?.wishes.endpoints[index].attachmentID = nil
                    mustAskAgain = true
                    // An overlay's address costs nothing to ask for: it never throws.
                    effects += (try? take(id, index, at: now)) ?? []
                } else if member.phase == .running {
                    mustAskAgain = true
                }
            }
            if isDue { members[id]?.reattachAt = mustAskAgain ? now + Self.retryPause : nil }
            effects += proceed(id)
        }
        return effects
    }

    private mutating func adopt(_ attachment: ContainerAttachment, _ id: String, _ index: Int)
        -> [StandaloneEffect]
    {
        guard var endpoint = members[id]?.wishes.endpoints[index], endpoint.address != attachment.address
        else { return [] }
        let asked = endpoint.networkName
        (endpoint.networkID, endpoint.networkName) = (attachment.networkID, attachment.networkName)
        (endpoint.address, endpoint.isInternal) = (attachment.address, attachment.isInternal)
        endpoint.ipv6Address = attachment.ipv6Address
        members[id]?.wishes.endpoints[index] = endpoint
        guard members[id]?.phase == .running else { return [] }
        networkChanged()
        if let waiting = members[id]?.connecting.removeValue(forKey: asked) {
            members[id]?.joins.append(.init(version: networkVersion + 1, ticket: waiting.ticket))
        }
        return save(id)
    }

    /// Gives back what no container wants any more, again and again until the managers have it.
    mutating func giveBack(at now: Instant) -> [StandaloneEffect] {
        guard let attachments else { return [] }
        var effects: [StandaloneEffect] = []
        for id in attachments.keys.sorted() {
            guard let attachment = attachments[id], !isWanted(attachment),
                detaching[id].map({ $0 + Self.retryPause <= now }) ?? true
            else { continue }
            detaching[id] = now
            effects.append(.detach(attachment: id))
        }
        return effects
    }

    private func isWanted(_ attachment: ContainerAttachment) -> Bool {
        guard let member = members[attachment.containerID], member.wantsAddresses else { return false }
        return member.wishes.endpoints.contains {
            $0.attachmentID == attachment.id || ($0.isOverlay && $0.attachmentID == nil)
        }
    }

    // MARK: While it runs

    mutating func connect(
        _ id: String, _ endpoint: StandaloneEndpoint, _ ticket: UInt64, at now: Instant
    ) -> [StandaloneEffect] {
        func refuse(_ code: SwarmError.Code, _ words: String) -> [StandaloneEffect] {
            [.answer(ticket: ticket, SwarmError(code, words))]
        }
        guard let member = members[id] else { return refuse(.notFound, "No such container: \(id)") }
        let mode = member.wishes.networkMode
        guard !member.wishes.isOnNone, !member.isSealed else {
            return refuse(
                .invalidArgument,
                "container cannot be connected to multiple networks with one of the networks in private (none) mode")
        }
        guard mode != "host", !mode.hasPrefix("container:") else {
            return refuse(
                .invalidArgument,
                "container sharing network namespace with another container or host cannot be connected to any other "
                    + "network"
            )
        }
        let text = endpoint.networkID.isEmpty ? endpoint.networkName : endpoint.networkID
        if endpoint.wantedAddress != nil, localNetwork(text)?.hasChosenSubnet == true {
            return refuse(Self.chosenSubnetRefusal.code, Self.chosenSubnetRefusal.message)
        }
        if let index = member.index(ofNetwork: text) {
            let known = member.wishes.endpoints[index]
            let isLocal = localNetwork(known.networkName) != nil
            guard member.phase == .resting else {
                return isLocal
                    ? refuse(
                        .permissionDenied,
                        "endpoint with name \(member.name) already exists in network \(known.networkName)")
                    : refuse(.conflict, "\(member.name) is already attached to network \(known.networkName)")
            }
            // As in Docker: on a network of the swarm's the newer settings count, on one of this node the first do.
            if !isLocal {
                var renewed = endpoint
                (renewed.networkID, renewed.networkName) = (known.networkID, known.networkName)
                members[id]?.wishes.endpoints[index] = renewed
            }
            return save(id) + [.answer(ticket: ticket, nil)]
        }
        switch member.phase {
        case .resting:
            members[id]?.wishes.endpoints.append(endpoint)
            return save(id) + [.answer(ticket: ticket, nil)]
        case .running: break
        case .attaching, .joining, .starting, .waiting, .removing:
            return refuse(
                .conflict, "container \(member.name) is being started or removed; try again")
        }
        members[id]?.wishes.endpoints.append(endpoint)
        let index = member.wishes.endpoints.count
        do throws(SwarmError) {
            let effects = try take(id, index, at: now)
            guard let taken = members[id]?.wishes.endpoints[index] else { return [] }
            guard taken.address != nil else {
                members[id]?.connecting[taken.networkName] = .init(ticket: ticket, until: now + Self.attachPatience)
                members[id]?.reattachAt = now + Self.retryPause
                return effects
            }
            members[id]?.joins.append(.init(version: networkVersion + 1, ticket: ticket))
            networkChanged()
            let told = StandaloneEffect.tell(
                containerID: id, network: taken.networkName, networkID: taken.networkID, isConnected: true)
            return save(id) + [told]
        } catch {
            members[id]?.wishes.endpoints.remove(at: index)
            return refuse(error.code, error.message)
        }
    }

    mutating func disconnect(
        _ id: String, _ network: String, force: Bool, _ ticket: UInt64
    ) -> [StandaloneEffect] {
        guard let member = members[id] else {
            return [.answer(ticket: ticket, SwarmError(.notFound, "No such container: \(id)"))]
        }
        if member.wishes.isOnNone, PredefinedNetwork.name(network) == "none" {
            // As in Docker: from now on it can join others.
            members[id]?.wishes.hasLeftNone = true
            return save(id) + [.answer(ticket: ticket, nil)]
        }
        guard let index = member.index(ofNetwork: network) else {
            let words = "container \(id) is not connected to network \(network)"
            return [.answer(ticket: ticket, SwarmError(.permissionDenied, words))]
        }
        let endpoint = member.wishes.endpoints[index]
        members[id]?.wishes.endpoints.remove(at: index)
        let left = SwarmError(
            .conflict, "container \(member.name) was disconnected from network \(network) during the request")
        let waiting = members[id]?.connecting.removeValue(forKey: endpoint.networkName)
        let answers = waiting.map { [StandaloneEffect.answer(ticket: $0.ticket, left)] } ?? []
        guard member.holdsNetwork else { return save(id) + [.answer(ticket: ticket, nil)] }
        members[id]?.joins.append(.init(version: networkVersion + 1, ticket: ticket))
        networkChanged()
        let told = StandaloneEffect.tell(
            containerID: id, network: endpoint.networkName, networkID: endpoint.networkID, isConnected: false)
        return answers + save(id) + [told]
    }

    /// Managers give no address: the container stays off the network, as its user is told.
    mutating func endConnecting(_ id: String, at now: Instant) -> [StandaloneEffect] {
        let late = (members[id]?.connecting ?? [:]).filter { $0.value.until <= now }
        for network in late.keys {
            members[id]?.connecting[network] = nil
            members[id]?.wishes.endpoints.removeAll { $0.networkName == network && $0.address == nil }
        }
        let error = SwarmError(.deadlineExceeded, Self.attachTimeout)
        return late.values.map(\.ticket).sorted().map { StandaloneEffect.answer(ticket: $0, error) }
    }

    /// It does not run any more, or is gone: whoever waits for an address of it is told at once.
    mutating func endConnecting(_ id: String, _ error: SwarmError?) -> [StandaloneEffect] {
        let tickets = (members[id]?.connecting ?? [:]).values.map(\.ticket).sorted()
        members[id]?.connecting = [:]
        return tickets.map { StandaloneEffect.answer(ticket: $0, error) }
    }

    /// The swarm's networks have gone with it: containers go on without them, as in Docker.
    mutating func leaveSwarm() -> [StandaloneEffect] {
        var effects: [StandaloneEffect] = []
        for id in members.keys.sorted() {
            guard let member = members[id], member.holdsNetwork,
                member.wishes.endpoints.contains(where: \.isOverlay)
            else { continue }
            members[id]?.wishes.endpoints.removeAll(where: \.isOverlay)
            members[id]?.reattachAt = nil
            networkChanged()
            effects += endConnecting(id, SwarmError(.notFound, "this node has left the swarm and its networks"))
            effects += save(id)
        }
        return effects
    }

    // MARK: The whole

    /// The subnet for a new network of this node.
    package func freeSubnet(avoiding taken: [IPv4Subnet]) -> IPv4Subnet? {
        LocalPools.subnet(avoiding: taken + ([bridge] + networks).filter(\.hasSubnet).map(\.subnet))
    }

    /// Whether a container that runs, or is about to, is on the network.
    package func hasEndpoints(onNetwork id: String) -> Bool {
        members.values.contains { member in
            member.wantsAddresses && member.wishes.endpoints.contains { $0.networkID == id }
        }
    }

    package var networking: StandaloneNetworking {
        var result = StandaloneNetworking()
        result.bridgeGateway = IPv4Subnet(bridge.gateway, prefixLength: bridge.subnet.prefixLength)
        result.parents = Set(networks.compactMap { $0.parent?.link })
        let local = Dictionary(
            ([bridge] + networks).map { ($0.id, $0) }, uniquingKeysWith: { first, _ in first })
        var containers: [String: [NameService.ContainerRecord]] = [:]
        for id in members.keys.sorted() {
            guard let member = members[id], member.holdsNetwork else { continue }
            add(member, local, &result)
            guard member.phase == .running || member.phase == .starting else { continue }
            for endpoint in member.wishes.endpoints
            where !endpoint.isOverlay && endpoint.networkID != bridge.id {
                guard let address = endpoint.address?.address else { continue }
                containers[endpoint.networkID, default: []].append(
                    NameService.ContainerRecord(address: address, names: [member.name] + member.aliases(on: endpoint)))
            }
        }
        for (id, network) in local where result.networks[Self.key(id, bridge)] != nil && id != bridge.id {
            result.zones[id] = NetworkZone(
                id: id, name: network.name, isInternal: network.isInternal, ipv6: network.ipv6Mapping,
                containers: containers[id] ?? [])
        }
        return result
    }

    private static func key(_ id: String, _ bridge: LocalNetwork) -> String {
        id == bridge.id ? bridgeKey : id
    }

    private func add(
        _ member: StandaloneMember, _ local: [String: LocalNetwork], _ result: inout StandaloneNetworking
    ) {
        var interfaces: [DesiredInterface] = []
        var (defaultNetwork, defaultAddress): (String?, IPv4Address?)
        var named: [String] = []
        for endpoint in member.wishes.endpoints {
            guard let address = endpoint.address else { continue }
            let key = Self.key(endpoint.networkID, bridge)
            if let network = local[endpoint.networkID] {
                let mtu = LocalNetwork.packetSize(network.options)
                var desired = DesiredNetwork(
                    id: key, name: network.name, subnet: network.subnet, gateway: network.gateway,
                    mtu: mtu ?? DesiredNetwork.bridgeMTUMax, vni: nil,
                    isInternal: network.isInternal, isIngress: false, nodeAddress: nil, services: [])
                (desired.parent, desired.ipv6, desired.hasFixedMTU) = (network.parent, network.ipv6Mapping, mtu != nil)
                result.networks[key] = desired
            }
            interfaces.append(
                DesiredInterface(
                    networkID: key, address: address.address, prefixLength: address.prefixLength,
                    mac: endpoint.mac ?? MACAddress(derivedFrom: address.address)))
            if defaultNetwork == nil, !endpoint.isInternal {
                (defaultNetwork, defaultAddress) = (key, address.address)
            }
            if key != Self.bridgeKey { named.append(endpoint.networkID) }
        }
        result.sandboxes[member.id] = DesiredSandbox(
            id: member.id, interfaces: interfaces, defaultNetwork: defaultNetwork)
        result.sandboxes[member.id]?.reachesMetadata = member.wishes.closesMetadata != true
        if member.wishes.isPrivileged || OwnRouting.isAllowed(byCapabilities: member.addedCapabilities) {
            let targets: [UInt16] = member.wishes.ports.filter { $0.transport == "tcp" }.map(\.containerPort)
            result.sandboxes[member.id]?.ownRouting = OwnRouting(targetPorts: targets)
        }
        result.scopes[member.id] = ResolverScope(
            networks: named, forwardsUpstream: defaultNetwork != nil, links: member.links, options: member.dnsOptions,
            search: member.dnsSearch)
        if let ceiling = member.wishes.egressCeiling,
            let limit = EgressLimit(of: PolicyIdentity(containerNamed: member.name), own: nil, ceiling: ceiling)
        {
            result.sandboxes[member.id]?.egressLimit = limit
            if limit.allowsNothing { result.scopes[member.id]?.forwardsUpstream = false }
        }
        if !member.nameservers.isEmpty { result.upstreams[member.id] = member.nameservers }
        for port in member.wishes.ports {
            guard let key = port.key, let address = defaultAddress else { continue }
            var published = PublishedPort(
                transport: key.transport, publishedPort: key.port, targetPort: port.containerPort,
                mode: .host,
                backends: [address])
            (published.hostAddress, published.hostAddress6) = (key.address, key.ipv6Address)
            published.isIPv4Only = port.hostAddress == "0.0.0.0"
            published.isDualStack = member.wishes.endpoints.contains {
                $0.address?.address == address && $0.ipv6Address != nil
            }
            result.ports.append(published)
        }
    }
}
