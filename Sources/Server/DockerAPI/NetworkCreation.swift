import APITypes
import EngineHTTP
import NIOHTTP1
import Ports
import SwarmCore
import SwarmModel
import SwarmNode

/// `POST /networks/create`: of this node alone, or of the swarm.
extension EngineRoutes {
    /// No address at all, loopback, multicast and what lies beyond: no packet from there or to there is forwarded.
    static let unusable = ["0.0.0.0/8", "127.0.0.0/8", "224.0.0.0/3"].compactMap { IPv4Subnet($0) }

    func createNetwork(_ request: Request) async throws -> Response {
        let body = try await request.decode(NetworkBody.self)
        let (name, isConfiguration) = (body.Name ?? "", body.ConfigOnly == true)
        try Self.checkConfiguration(body)
        // As in Docker, whose older engines would take a configuration for a network that can be joined.
        let driver = isConfiguration ? "null" : body.Driver.flatMap { $0.isEmpty ? nil : $0 } ?? "bridge"
        if driver == "host" || driver == "null" && !isConfiguration {
            throw SwarmError(.permissionDenied, "only one instance of \"\(driver)\" network is allowed")
        }
        guard ["overlay", "bridge", "macvlan", "null"].contains(driver) else {
            throw SwarmError(.notFound, "plugin \"\(driver)\" not found")
        }
        // `--network default` means the predefined bridge: nobody could reach a network of that name.
        if PredefinedNetwork.names.contains(name) || name == "default" {
            // Managers find those that services can ask for among the swarm's own.
            let isManager = (try? await managed()) != nil
            throw isManager && !["none", "default"].contains(name)
                ? SwarmError(.conflict, "network with name \(name) already exists")
                : SwarmError(.permissionDenied, "operation is not permitted on predefined \(name) network")
        }
        guard driver != "overlay" || body.Scope != "local" else {
            throw SwarmError(.permissionDenied, "cannot downgrade network scope for overlay networks")
        }
        guard driver == "overlay" || body.Ingress != true else {
            throw SwarmError(.permissionDenied, "Ingress network can only be global scope network")
        }
        let isShared = driver == "overlay" || body.Scope == "swarm"
        guard body.EnableIPv4 != false else {
            throw SwarmError(
                .invalidArgument,
                isShared
                    ? "IPv4 cannot be disabled in a Swarm scoped network"
                    : "IPv4 or IPv6 must be enabled; networks of IPv6 alone are not supported")
        }
        guard isShared else {
            try request.requireAllStacks(to: "create a local network")
            try request.require(.operator, to: "create a local network")
            return try await createLocal(body, driver)
        }
        return try await createShared(body, driver, as: request.principal)
    }

    /// What does not go together where one network is made from another, in Docker's words and order.
    private static func checkConfiguration(_ body: NetworkBody) throws(SwarmError) {
        func refuse(_ isWrong: Bool, _ words: String) throws(SwarmError) {
            if isWrong { throw SwarmError(.permissionDenied, words) }
        }
        let isConfiguration = body.ConfigOnly == true
        let isOperated = body.Ingress == true || body.Internal == true || body.Attachable == true
        try refuse(
            isConfiguration && (isOperated || body.Scope?.isEmpty == false),
            "configuration network can only contain network specific fields. Network operator fields like "
                + "[ ingress | internal | attachable | scope ] are not supported.")
        guard body.ConfigFrom?.Network?.isEmpty == false else { return }
        try refuse(isConfiguration, "a configuration network cannot depend on another configuration network")
        let isAddressed =
            !["", "default"].contains(body.IPAM?.Driver ?? "") || body.IPAM?.Options?.isEmpty == false
            || body.IPAM?.Config?.isEmpty == false
        try refuse(
            isAddressed || body.EnableIPv6 == true || body.Labels?.isEmpty == false,
            "user specified configurations are not supported if the network depends on a configuration network")
        try refuse(
            body.Options?.isEmpty == false,
            "network driver options are not supported if the network depends on a configuration network")
    }

    /// Docker's words, but for a mode in which the node would lose the link itself.
    static func checkMacvlan(_ options: [String: String]) throws(SwarmError) {
        let mode = options["macvlan_mode"] ?? ""
        guard mode != "passthru" else {
            throw SwarmError(
                .invalidArgument,
                "macvlan mode 'passthru' is not supported: the container would take the parent from its node")
        }
        guard ["", "bridge", "private", "vepa"].contains(mode) else {
            throw SwarmError(
                .invalidArgument,
                "requested macvlan mode '\(mode)' is not valid, 'bridge' mode is the macvlan driver default")
        }
        guard options["parent"] != "lo" else {
            throw SwarmError(.invalidArgument, "loopback interface is not a valid macvlan parent link")
        }
    }

    /// In Docker's words, which are others than those for services and nodes.
    private func requireManager(for driver: String) async throws(SwarmError) {
        let own = await node.localState()
        guard driver == "overlay" || own.state != .inactive else {
            throw SwarmError(.permissionDenied, "cannot create a swarm scoped network when swarm is not active")
        }
        guard own.isManager || own.state != .active else {
            throw SwarmError(
                .permissionDenied,
                "Cannot create a multi-host network from a worker node. Please create the network from a manager node.")
        }
        _ = try await managed()
    }

    private func createShared(_ body: NetworkBody, _ driver: String, as principal: Principal) async throws -> Response {
        try await requireManager(for: driver)
        let name = body.Name ?? ""
        guard await !node.localNetworks().contains(where: { $0.name == name }) else {
            throw SwarmError(.conflict, "network with name \(name) already exists")
        }
        let source = body.ConfigFrom?.Network ?? ""
        guard driver != "overlay" || source.isEmpty else {
            throw SwarmError(
                .invalidArgument, "managers configure overlay networks for all nodes: leave --config-from out")
        }
        try Self.checkMacvlan(body.Options ?? [:])
        if let manager = body.IPAM?.Driver, !["", "default"].contains(manager) {
            throw SwarmError(
                .invalidArgument,
                "rpc error: code = InvalidArgument desc = error during lookup of plugin \(manager)")
        }
        var spec = NetworkSpec(name: name)
        spec.labels = body.Labels ?? [:]
        spec.driverConfiguration = Driver(name: driver, options: body.Options?.isEmpty == false ? body.Options : nil)
        if !source.isEmpty { spec.configFrom = ConfigReferenceNetwork(network: source) }
        func set(_ flag: Bool?) -> Bool? { flag == true ? true : nil }
        (spec.ipv6Enabled, spec.isInternal) = (set(body.EnableIPv6), set(body.Internal))
        (spec.attachable, spec.ingress) = (set(body.Attachable), set(body.Ingress))
        let ranges = (body.IPAM?.Config ?? []).map {
            IPAMConfig(subnet: $0.Subnet, range: $0.IPRange, gateway: $0.Gateway)
        }
        for range in ranges where !range.isIPv6 {
            for text in [range.subnet, range.range].compactMap({ $0 })
            where !text.isEmpty {
                guard let subnet = IPv4Subnet(text) else {
                    throw SwarmError(.invalidArgument, "Invalid subnet \(text) : invalid CIDR address: \(text)")
                }
                guard !Self.unusable.contains(where: { $0.contains(subnet.network) }) else {
                    throw SwarmError(
                        .invalidArgument,
                        "invalid subnet \(text): the kernel routes no such addresses to containers")
                }
            }
        }
        let wishes = body.IPAM?.Options ?? [:]
        spec.ipamOptions = IPAM(
            driver: Driver(name: "default", options: wishes.isEmpty ? nil : wishes),
            configs: ranges.isEmpty ? nil : ranges)
        spec.scope = "swarm"
        if spec.isDualStack {
            spec.ipv6Enabled = true
            try body.checkIPv6MTU(overhead: spec.isOverlay ? 50 : 0)
        }
        guard case .created(let id, let warnings) = try await node.submit(.createNetwork(spec), as: principal) else {
            return Response(.internalServerError)
        }
        return try Self.json(body.response(id: id, hasIPv6: spec.isDualStack, warnings: warnings), .created)
    }
}

extension NetworkBody {
    var addressRanges: [IPAMConfig] {
        (IPAM?.Config ?? []).map {
            IPAMConfig(
                subnet: $0.Subnet, range: $0.IPRange, gateway: $0.Gateway, auxiliaryAddresses: $0.AuxiliaryAddresses)
        }
    }

    /// `overhead` is what the driver adds to each packet.
    func checkIPv6MTU(overhead: Int) throws(SwarmError) {
        let smallest = DualStack.smallestMTU + overhead
        guard let mtu = Options?["com.docker.network.driver.mtu"].flatMap({ Int($0) }), (1..<smallest).contains(mtu)
        else { return }
        throw SwarmError(.invalidArgument, "invalid MTU \(mtu): a network with IPv6 needs at least \(smallest)")
    }

    func response(id: String, hasIPv6: Bool, warnings: [String] = []) -> JSONValue {
        let isIgnored = EnableIPv6 == true && !hasIPv6
        let own = isIgnored ? ["--ipv6 has no effect: only overlay and bridge networks can have IPv6"] : []
        return ["Id": .string(id), "Warning": .string((own + warnings).joined(separator: "\n"))]
    }
}
