import APITypes
import EngineHTTP
import NIOHTTP1
import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Networks of this node alone, and what containers join and leave while they run.
extension EngineRoutes {
    func addLocalNetworks(_ router: inout Router) {
        router.on(.POST, "/networks/{id}/connect", access: .operator) { request in
            let body = try await request.decode(ConnectionBody.self)
            let info = try await self.local(to: request).container(body.Container ?? "")
            let name = request.capture("id")
            let local = await localNetwork(name)
            var endpoint = try ContainerCreation.endpoint(local?.name ?? name, body.EndpointConfig)
            if Self.isOwnMode(name, ofStopped: info) { return Response(.ok) }
            try Self.refuseHostAndNone(name)
            endpoint.networkID = local?.id ?? ""
            if local == nil, let overlay = await current().networks.sorted.first(where: { $0.id == name }) {
                endpoint.networkName = overlay.spec.name
            }
            try await node.connectContainer(info.id, endpoint)
            return Response(.ok)
        }
        router.on(.POST, "/networks/{id}/disconnect", access: .operator) { request in
            let body = try await request.decode(ConnectionBody.self)
            // Tools disconnect all that a network lists before they remove it. Its balancer goes with the network.
            if body.Force == true, body.Container?.hasSuffix("-endpoint") == true,
                let network = try? await findNetwork(request.capture("id"), for: request.principal),
                body.Container == network.spec.name + "-endpoint",
                (try? await self.local(to: request).container(body.Container ?? "")) == nil
            {
                return Response(.ok)
            }
            let info = try await self.local(to: request).container(body.Container ?? "")
            let (name, force) = (request.capture("id"), body.Force ?? false)
            if PredefinedNetwork.name(name) == "host", case .host? = info.request?.network {
                if !Self.isOwnMode(name, ofStopped: info) { try Self.refuseHostAndNone(name) }
                return Response(.ok)
            }
            let local = await localNetwork(name)
            do throws(SwarmError) {
                try await node.disconnectContainer(info.id, network: local?.name ?? name, force: force)
            } catch {
                // Whoever misspells a network is told that, not that the container is on no such one.
                if !force, local == nil, PredefinedNetwork.name(name) == nil {
                    _ = try await findNetwork(name, for: request.principal)
                }
                throw error
            }
            return Response(.ok)
        }
    }

    /// Whether the network is `host` or `none`, and a stopped container has it anyway at its next start.
    ///
    /// Tools that recreate a container disconnect it from all that `inspect` lists, and connect it again if they fail.
    private static func isOwnMode(_ network: String, ofStopped info: ContainerInfo) -> Bool {
        guard info.state != .running, info.state != .paused else { return false }
        return switch PredefinedNetwork.name(network) {
        case "host": info.request?.network == .host
        case "none": info.request?.standalone.map { $0.networkMode == "none" && $0.endpoints.isEmpty } ?? false
        default: false
        }
    }

    /// Nobody joins what is this node's own network, or none at all.
    private static func refuseHostAndNone(_ name: String) throws(SwarmError) {
        guard let predefined = PredefinedNetwork.name(name), predefined != "bridge" else { return }
        throw SwarmError(
            .invalidArgument,
            predefined == "host"
                ? "container cannot be disconnected from host network or connected to host network"
                : "container cannot be connected to multiple networks with one of the networks in private (none) mode")
    }

    /// By identifier, name or the beginning of its identifier.
    func localNetwork(_ argument: String) async -> LocalNetwork? {
        let all = await node.localNetworks()
        if let exact = all.first(where: { $0.id == argument || $0.name == argument }) { return exact }
        let matches = argument.isEmpty ? [] : all.filter { $0.id.hasPrefix(argument) }
        guard let only = matches.first, matches.count == 1 else { return nil }
        // A whole name goes before the beginning of an identifier: `db` is rather one of the swarm's.
        let shared = await current().networks
        return shared[argument] == nil && shared.named(argument) == nil ? only : nil
    }

    /// Whether a container of this node is on it, running or not.
    func isUsedHere(_ network: LocalNetwork) async -> Bool {
        ((try? await node.runtime.containers()) ?? []).contains { info in
            info.request?.standalone?.endpoints.contains { $0.networkID == network.id } ?? false
        }
    }

    func localDocument(_ network: LocalNetwork) async -> JSONValue {
        var containers: JSONValue = [:]
        for info in (try? await node.runtime.containers()) ?? []
        where info.state == .running || info.state == .paused {
            let endpoints = info.request?.standalone?.endpoints ?? []
            let endpoint = endpoints.first { $0.networkID == network.id }
            var address = endpoint?.address
            // Tasks that join no overlay are here, too.
            if let local = info.localAddress, network.name == "bridge" {
                address = IPv4Subnet(local, prefixLength: network.subnet.prefixLength)
            }
            guard let address else { continue }
            containers[info.id] = [
                "Name": .string(info.name), "EndpointID": .string(info.id),
                "MacAddress": .string((endpoint?.mac ?? MACAddress(derivedFrom: address.address)).description),
                "IPv4Address": .string(address.description),
                "IPv6Address": .string(endpoint?.ipv6Address?.description ?? ""),
            ]
        }
        var range: JSONValue = ["Subnet": .string(network.subnet.description)]
        if let part = network.range { range["IPRange"] = .string(part.description) }
        if network.gateway != LocalNetwork.noAddress { range["Gateway"] = .string(network.gateway.description) }
        if let reserved = network.reserved {
            range["AuxiliaryAddresses"] = .labels(reserved.mapValues(\.description))
        }
        var ranges: [JSONValue] = network.hasSubnet ? [range] : []
        if let mapping = network.ipv6Mapping {
            let gateway = mapping.address(for: network.gateway)
            ranges.append(["Subnet": .string(mapping.ipv6.description), "Gateway": .string(gateway.description)])
        }
        return [
            "Name": .string(network.name), "Id": .string(network.id), "Created": .time(network.createdAt),
            "Scope": "local", "Driver": .string(network.driver ?? "bridge"), "EnableIPv4": true,
            "EnableIPv6": .bool(network.ipv6Subnet != nil),
            "IPAM": [
                "Driver": "default", "Options": network.addressingOptions.map { .labels($0) } ?? .null,
                "Config": .array(ranges),
            ],
            "Internal": .bool(network.isInternal), "Attachable": .bool(network.isAttachable),
            "Ingress": false,
            "ConfigFrom": ["Network": .string(network.configuration ?? "")],
            "ConfigOnly": .bool(network.isConfiguration), "Containers": containers,
            "Options": .labels(network.options), "Labels": .labels(network.labels),
        ]
    }

    func createLocal(_ body: NetworkBody, _ driver: String) async throws -> Response {
        let name = body.Name ?? ""
        guard !name.isEmpty, !name.contains("/") else {
            throw SwarmError(.invalidArgument, "invalid network name: \"\(name)\"")
        }
        if let manager = body.IPAM?.Driver, !["", "default"].contains(manager) {
            throw SwarmError(.notFound, "plugin \"\(manager)\" not found")
        }
        var generator = SystemRandomNumberGenerator()
        var network = LocalNetwork(
            id: Identifier.randomHex(using: &generator), name: name, subnet: LocalNetwork.noSubnet,
            gateway: LocalNetwork.noAddress, createdAt: node.now())
        network.driver = driver
        (network.isInternal, network.isAttachable) = (body.Internal ?? false, body.Attachable ?? false)
        if let source = body.ConfigFrom?.Network, !source.isEmpty {
            let known = await node.localNetworks().filter(\.isConfiguration)
            guard let configuration = known.first(where: { $0.name == source }) else {
                throw SwarmError(.notFound, "configuration network \"\(source)\" does not exist")
            }
            network.configure(from: configuration)
        } else {
            (network.labels, network.options) = (body.Labels ?? [:], body.Options ?? [:])
            network.addressingOptions = body.IPAM?.Options
            try Self.address(&network, by: (body.IPAM?.Config ?? []).filter { $0.Subnet?.contains(":") != true })
            network.ipv6Subnet = try DualStack.subnet(in: body.addressRanges)
        }
        if let subnet = network.ipv6Subnet, driver != "bridge" {
            throw SwarmError(
                .invalidArgument, "invalid subnet \(subnet): only overlay and bridge networks can have IPv6")
        }
        if driver == "bridge", body.EnableIPv6 == true, network.ipv6Subnet == nil {
            network.ipv6Subnet = IPv6Subnets.any
        }
        let hasIPv6 = network.ipv6Subnet != nil
        if hasIPv6 { try body.checkIPv6MTU(overhead: 0) }
        try Self.checkMacvlan(network.options)
        if let address = network.portAddress, !address.isEmpty, !DockerForm.isAddress(address) {
            throw SwarmError(.invalidArgument, "invalid host_binding_ipv4 \"\(address)\": use an IP address")
        }
        // Containers of this driver without a parent reach each other, and nobody else.
        if driver == "macvlan", (network.options["parent"] ?? "").isEmpty { network.isInternal = true }
        let id = try await node.createLocalNetwork(network)
        return try Self.json(body.response(id: id, hasIPv6: hasIPv6), .created)
    }

    /// Takes over what a client says of its addresses; what it does not say stays open.
    private static func address(
        _ network: inout LocalNetwork, by ranges: [NetworkBody.AddressRange]
    ) throws(SwarmError) {
        for range in ranges {
            let text = range.Subnet ?? ""
            if [text, range.Gateway ?? "", range.IPRange ?? ""].allSatisfy(\.isEmpty) { continue }
            guard let parsed = IPv4Subnet(text) else {
                throw SwarmError(.invalidArgument, "Invalid subnet \(text) : invalid CIDR address: \(text)")
            }
            guard !network.hasSubnet else {
                let driver = network.driver == "macvlan" ? "macvlan" : "bridge"
                throw SwarmError(.invalidArgument, "\(driver) driver doesn't support multiple subnets")
            }
            guard !unusable.contains(where: { $0.contains(parsed.network) }), (1...30).contains(parsed.prefixLength)
            else {
                throw SwarmError(
                    .invalidArgument,
                    "invalid subnet \(text): it has no addresses for containers")
            }
            network.subnet = parsed.canonical
            if let text = range.Gateway, !text.isEmpty {
                guard let address = IPv4Address(text), parsed.contains(address) else {
                    throw SwarmError(
                        .invalidArgument, "invalid network config: no matching subnet for gateway \(text)")
                }
                network.gateway = address
            }
            if let text = range.IPRange, !text.isEmpty {
                guard let inner = IPv4Subnet(text), parsed.contains(inner.network), parsed.contains(inner.broadcast)
                else {
                    throw SwarmError(
                        .invalidArgument, "invalid network config: no matching subnet for range \(text)")
                }
                network.range = inner.canonical
            }
            var reserved: [String: IPv4Address] = [:]
            for (name, text) in range.AuxiliaryAddresses ?? [:] {
                guard let address = IPv4Address(text), parsed.contains(address) else {
                    throw SwarmError(
                        .invalidArgument, "invalid network config: no matching subnet for aux-address \(text)")
                }
                reserved[name] = address
            }
            network.reserved = reserved.isEmpty ? nil : reserved
        }
    }
}
