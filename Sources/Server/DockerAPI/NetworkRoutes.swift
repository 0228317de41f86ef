import EngineHTTP
import NIOHTTP1
import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

extension EngineRoutes {
    func addNetworks(_ router: inout Router) {
        router.on(.GET, "/networks", access: .viewer, stacks: .filtered) { try await listNetworks($0) }
        router.on(.GET, "/networks/{id}", access: .viewer, stacks: .filtered) { request in
            let argument = request.capture("id")
            let scope = request.value("scope").flatMap { $0.isEmpty ? nil : $0 }
            let (principal, isVerbose) = (request.principal, try request.strictFlag("verbose"))
            if scope ?? "local" == "local", !principal.isLimited, let network = await localNetwork(argument) {
                return try Self.json(await localDocument(network.shown(to: principal)))
            }
            // The swarm has them, too, each node its own: Docker's client asks for `--network host` of a service so.
            if ["local", "swarm"].contains(scope ?? "local"), let local = PredefinedNetwork.name(argument) {
                return try Self.json(Self.local(local))
            }
            guard scope ?? "swarm" == "swarm" else {
                throw SwarmError(.notFound, "network \(argument) not found")
            }
            let network = try await findNetwork(argument, for: principal).shown(to: principal)
            return try Self.json(Self.document(await insight(into: network, for: principal), isVerbose: isVerbose))
        }
        addLocalNetworks(&router)
        router.on(.POST, "/networks/create", access: .deployer, stacks: .filtered) { try await createNetwork($0) }
        router.on(.POST, "/networks/prune", access: .operator) { try await pruneNetworks($0) }
        router.on(.DELETE, "/networks/{id}", access: .deployer, stacks: .filtered) { request in
            let argument = request.capture("id")
            if let name = PredefinedNetwork.name(argument) {
                throw SwarmError(
                    .permissionDenied, "\(name) is a pre-defined network and cannot be removed")
            }
            if !request.principal.isLimited, let network = await localNetwork(argument) {
                try request.require(.operator, to: "remove a local network")
                try await node.removeLocalNetwork(network.id)
                return Response(.noContent)
            }
            let network = try await findNetwork(argument, for: request.principal)
            try request.requireOwnership(of: network.spec.labels, to: "remove network \(network.spec.name)")
            try await removeOnceLeft(network, as: request.principal)
            return Response(.noContent)
        }
    }

    /// How long a removal waits for tasks that are about to end; more than Docker's ten seconds of grace.
    private static let leavingSecondsMax = 30
    private static let leavingPollMilliseconds = 50

    /// Removes a network; waits when all that still uses it are tasks on their way out, as those of a stack are whose
    /// services were removed a moment ago. Docker removes it under them, and its number may go to another meanwhile.
    private func removeOnceLeft(_ network: Network, as principal: Principal) async throws {
        for _ in 0..<(Self.leavingSecondsMax * 1000 / Self.leavingPollMilliseconds) {
            do throws(SwarmError) {
                _ = try await node.submit(.removeNetwork(id: network.id), as: principal)
                return
            } catch {
                guard error.code == .failedPrecondition, isBeingLeft(network, await current()) else { throw error }
            }
            try await Task.sleep(for: .milliseconds(Self.leavingPollMilliseconds))
        }
        _ = try await node.submit(.removeNetwork(id: network.id), as: principal)
    }

    private func isBeingLeft(_ network: Network, _ store: ObjectStore) -> Bool {
        // Where no service publishes a port any more, updates are about to replace what did.
        if network.spec.ingress == true { return !store.services.sorted.contains(where: \.usesIngress) }
        return !store.services(onNetwork: network.id).contains { $0.networkTargets.contains(network.id) }
            && store.tasks(onNetwork: network.id).allSatisfy {
                // The leader may not have planned the removal of the task's service yet.
                $0.status.state.isTerminal || $0.desiredState > .running
                    || $0.serviceID.map(store.services.contains) == false
            }
    }

    /// Removes the swarm's networks that nothing uses, as `docker network prune` asks for.
    private func pruneNetworks(_ request: Request) async throws -> Response {
        let filters = try AgeAndLabels(try request.filters(AgeAndLabels.known), now: node.now())
        let store = await current()
        var removed: [JSONValue] = []
        for network in store.networks.sorted where network.spec.ingress != true {
            guard filters.match(network.spec.labels, createdAt: network.createdAt) else { continue }
            if try await remove(network, as: request.principal) { removed.append(.string(network.spec.name)) }
        }
        for network in await node.localNetworks().dropFirst() where !network.isConfiguration {
            guard filters.match(network.labels, createdAt: network.createdAt) else { continue }
            do throws(SwarmError) { try await node.removeLocalNetwork(network.id) } catch { continue }
            removed.append(.string(network.name))
        }
        return try Self.json(["NetworksDeleted": removed.isEmpty ? .null : .array(removed)] as JSONValue)
    }

    /// False when the network is in use, or gone meanwhile.
    private func remove(_ network: Network, as principal: Principal) async throws(SwarmError) -> Bool {
        do throws(SwarmError) {
            _ = try await node.submit(.removeNetwork(id: network.id), as: principal)
            return true
        } catch {
            guard error.code == .failedPrecondition || error.code == .notFound else { throw error }
            return false
        }
    }

    func findNetwork(_ argument: String, for principal: Principal) async throws(SwarmError) -> Network {
        let networks = await sharedNetworks(Visibility(principal, await current()))
        return try Lookup.find(argument, "network", in: networks) { $0.spec.name }
    }

    /// The swarm's networks, by identifier: all of them, or on a worker, which knows no others, those that are in use
    /// there.
    private func sharedNetworks(_ visible: Visibility) async -> [Network] {
        let store = visible.store
        let all = store.cluster == nil ? await node.assignedNetworks().sorted { $0.id < $1.id } : store.networks.sorted
        return visible.principal.isLimited ? all.filter(visible.networkFilter) : all
    }

    private func listNetworks(_ request: Request) async throws -> Response {
        let filters = try request.filters(["driver", "id", "label", "name", "scope", "type", "dangling"])
        let store = await current()
        let visible = Visibility(request.principal, store)
        let wantsSwarm = filters["scope"].map { $0.contains("swarm") } ?? true
        for type in filters["type"] ?? [] where !["builtin", "custom"].contains(type) {
            throw SwarmError(.invalidArgument, "invalid filter: 'type'='\(type)'")
        }
        let dangling = try QueryFilters.truth("dangling", in: filters)
        // The networks that every engine has are nobody's to remove: they count as used.
        let wantsBuiltin = filters["type"]?.contains("builtin") != false && dangling != true
        let wantsCustom = filters["type"]?.contains("custom") != false
        let wantsLocal = !request.principal.isLimited && filters["scope"]?.contains("local") != false
        var answer: [JSONValue] = []
        for network in await sharedNetworks(visible) where wantsSwarm && wantsCustom {
            if let dangling, dangling == (store.cluster == nil || isUsed(network, store)) { continue }
            let driver = network.spec.driverName
            guard (filters["driver"] ?? [driver]).contains(driver),
                NamePattern.fits(network.spec.name, filters["name"]),
                Lookup.hasPrefix(network.id, filters["id"] ?? []),
                Lookup.matches(network.spec.labels, filters["label"] ?? [])
            else { continue }
            answer.append(Self.document(NetworkInsight(network.shown(to: request.principal), in: visible)))
        }
        for network in await node.localNetworks()
        where wantsLocal && (network.name == "bridge" ? wantsBuiltin : wantsCustom) {
            if let dangling, network.name != "bridge", dangling == (await isUsedHere(network)) { continue }
            guard filters["driver"].map({ $0.contains(network.driver ?? "bridge") }) ?? true,
                NamePattern.fits(network.name, filters["name"]),
                Lookup.hasPrefix(network.id, filters["id"] ?? []),
                Lookup.matches(network.labels, filters["label"] ?? [])
            else { continue }
            answer.append(await localDocument(network.shown(to: request.principal)))
        }
        for name in PredefinedNetwork.names.dropFirst()
        where wantsLocal && wantsBuiltin && filters["label"] == nil {
            guard NamePattern.fits(name, filters["name"]),
                Lookup.hasPrefix(PredefinedNetwork.identifier(of: name), filters["id"] ?? []),
                filters["driver"].map({ $0.contains(name == "none" ? "null" : name) }) ?? true
            else { continue }
            answer.append(Self.local(name))
        }
        return try ListedValues.response(answer)
    }

    /// Whether tasks of this node or of others have addresses on it, or services ask for it.
    private func isUsed(_ network: Network, _ store: ObjectStore) -> Bool {
        !store.tasks(onNetwork: network.id).allSatisfy(\.status.state.isTerminal)
            || store.services(onNetwork: network.id).contains { $0.networkTargets.contains(network.id) }
    }

    private static func local(_ name: String) -> JSONValue {
        [
            "Name": .string(name), "Id": .string(PredefinedNetwork.identifier(of: name)),
            "Created": .time(nil),
            "Scope": "local",
            "Driver": .string(name == "none" ? "null" : name), "EnableIPv4": true, "EnableIPv6": false,
            "IPAM": ["Driver": "default", "Options": .null, "Config": []], "Internal": false,
            "Attachable": false,
            "Ingress": false, "ConfigFrom": ["Network": ""], "ConfigOnly": false, "Containers": [:],
            "Options": [:],
            "Labels": [:],
        ]
    }

    private func insight(into network: Network, for principal: Principal) async -> NetworkInsight {
        let own = network.spec.isConfiguredByNodes ? await node.assignedTasks() : []
        let store = await current()
        guard store.cluster == nil else { return NetworkInsight(network, in: Visibility(principal, store), own: own) }
        return await NetworkInsight(
            network, assigned: node.assignedServices(), own: own, on: node.localState(), for: principal)
    }

    private static func document(_ insight: NetworkInsight, isVerbose: Bool = false) -> JSONValue {
        let network = insight.network
        let spec = network.spec
        let ranges = (network.ipam?.configs ?? spec.ipamOptions?.configs ?? []).map {
            config -> JSONValue in
            var members: JSONValue = ["Subnet": .string(config.subnet ?? "")]
            if let range = config.range { members["IPRange"] = .string(range) }
            if let gateway = config.gateway { members["Gateway"] = .string(gateway) }
            return members
        }
        let options = (spec.driverConfiguration?.options ?? [:]).merging(network.driverState?.options ?? [:]) { $1 }
        // Beside a user's options Docker's allocator leaves one of its own.
        var addressing = spec.ipamOptions?.driver?.options ?? [:]
        if !addressing.isEmpty { addressing["com.docker.network.ipam.serial"] = "true" }
        var members: JSONValue = [
            "Name": .string(spec.name), "Id": .string(network.id), "Created": .time(network.createdAt),
            "Scope": "swarm", "Driver": .string(spec.driverName),
            "EnableIPv4": true, "EnableIPv6": .bool(spec.ipv6Enabled ?? false),
            "IPAM": [
                "Driver": "default", "Options": addressing.isEmpty ? .null : .labels(addressing),
                "Config": .array(ranges),
            ],
            "Internal": .bool(spec.isInternal ?? false), "Attachable": .bool(spec.attachable ?? false),
            "Ingress": .bool(spec.ingress ?? false),
            "ConfigFrom": ["Network": .string(spec.configFrom?.network ?? "")], "ConfigOnly": false,
            "Containers": insight.containers, "Options": .labels(options), "Labels": .labels(spec.labels),
        ]
        let peers = insight.peers
        if !peers.isEmpty { members["Peers"] = .array(peers) }
        if isVerbose, let services = insight.services { members["Services"] = services }
        return members
    }

    // MARK: Secrets and configs

    func addFiles(_ router: inout Router) {
        router.on(.GET, "/secrets", access: .viewer, stacks: .filtered, mayBlock: false) { request in
            let filters = try request.filters(["id", "name", "names", "label"])
            let visible = try await visible(to: request)
            let isVisible = visible.secretFilter
            let secrets = visible.store.secrets.sorted.filter {
                Self.matches($0.id, $0.spec.name, $0.spec.labels, filters) && isVisible($0)
            }
            return try ListedValues.response(secrets.map(Self.withoutData).shown(to: request.principal))
        }
        router.on(.GET, "/secrets/{id}", access: .viewer, stacks: .filtered, mayBlock: false) { request in
            let secret = try await visible(to: request).secret(request.capture("id"))
            return try Self.json(Self.withoutData(secret).shown(to: request.principal))
        }
        router.on(.POST, "/secrets/create", access: .deployer, stacks: .filtered, mayBlock: false) { request in
            return try await created(.createSecret(try await request.decode(SecretSpec.self)), as: request.principal)
        }
        router.on(.POST, "/secrets/{id}/update", access: .deployer, stacks: .filtered, mayBlock: false) { request in
            let found = try await ownSecret(request)
            let version = try request.requiredVersion("secret")
            _ = try await node.submit(
                .updateSecret(id: found.id, version: version, try await request.decode(SecretSpec.self)),
                as: request.principal)
            return Response(.ok)
        }
        router.on(.DELETE, "/secrets/{id}", access: .deployer, stacks: .filtered, mayBlock: false) { request in
            let found = try await ownSecret(request)
            _ = try await node.submit(.removeSecret(id: found.id), as: request.principal)
            return Response(.noContent)
        }
        router.on(.POST, "/secrets/{id}/matches", access: .deployer, stacks: .filtered) { request in
            let found = try await ownSecret(request)
            let asked = try await request.decode(SecretSpec.self)
            guard !found.hasRetired(asked.data) else {
                return try Self.json(["Matches": .bool(false), "Retired": .bool(true)] as JSONValue)
            }
            return try Self.json(["Matches": .bool(found.spec.data == asked.data)] as JSONValue)
        }
        SecretRotationRoutes(engine: self).add(to: &router)
        addConfigs(&router)
    }

    private func addConfigs(_ router: inout Router) {
        router.on(.GET, "/configs", access: .viewer, stacks: .filtered, mayBlock: false) { request in
            let filters = try request.filters(["id", "name", "names", "label"])
            // What `stack history` lists would drown what users made; a stack's own list has all, so that nothing stays
            // behind when the stock client removes the stack.
            let asksForAll = (filters["label"] ?? []).contains {
                $0.hasPrefix(StackLabel.revision) || $0.hasPrefix(StackLabel.namespace + "=")
            }
            let visible = try await visible(to: request)
            let isVisible = visible.configFilter
            var configs = visible.store.configs.sorted.filter {
                Self.matches($0.id, $0.spec.name, $0.spec.labels, filters) && (asksForAll || !$0.isStackRevision)
                    && isVisible($0)
            }
            // A deployment lists all configs several times, and a project's folders have many large versions.
            for index in configs.indices where configs[index].spec.templating == .archive {
                configs[index].spec.data = nil
            }
            return try ListedValues.response(configs.map(Self.withLabels).shown(to: request.principal))
        }
        router.on(.GET, "/configs/{id}", access: .viewer, stacks: .filtered, mayBlock: false) { request in
            let config = try await visible(to: request).config(request.capture("id"))
            if config.isStackRevision { try request.require(.environment, to: "read a stack's revision") }
            return try Self.json(Self.withLabels(config).shown(to: request.principal))
        }
        router.on(.POST, "/configs/create", access: .deployer, stacks: .filtered, mayBlock: false) { request in
            return try await created(.createConfig(try await request.decode(ConfigSpec.self)), as: request.principal)
        }
        router.on(.POST, "/configs/{id}/update", access: .deployer, stacks: .filtered, mayBlock: false) { request in
            let found = try await ownConfig(request)
            let version = try request.requiredVersion("config")
            _ = try await node.submit(
                .updateConfig(id: found.id, version: version, try await request.decode(ConfigSpec.self)),
                as: request.principal)
            return Response(.ok)
        }
        router.on(.DELETE, "/configs/{id}", access: .deployer, stacks: .filtered, mayBlock: false) { request in
            let found = try await ownConfig(request)
            _ = try await node.submit(.removeConfig(id: found.id), as: request.principal)
            return Response(.noContent)
        }
    }

    func ownSecret(_ request: Request) async throws -> Secret {
        let secret = try await visible(to: request).secret(request.capture("id"))
        try request.requireOwnership(of: secret.spec.labels, to: "change or compare secret \(secret.spec.name)")
        return secret
    }

    private func ownConfig(_ request: Request) async throws -> Config {
        let config = try await visible(to: request).config(request.capture("id"))
        try request.requireOwnership(of: config.spec.labels, to: "change config \(config.spec.name)")
        return config
    }

    private func created(_ request: ControlRequest, as principal: Principal) async throws -> Response {
        guard case .created(let id, _) = try await node.submit(request, as: principal) else {
            return Response(.internalServerError)
        }
        return .json(.created, #"{"ID":"\#(id)"}"#)
    }

    private static func withoutData(_ secret: Secret) -> Secret {
        var secret = secret
        (secret.spec.data, secret.spec.labels) = (nil, secret.spec.labels ?? [:])
        return secret
    }

    private static func withLabels(_ config: Config) -> Config {
        var config = config
        config.spec.labels = config.spec.labels ?? [:]
        return config
    }

    private static func matches(
        _ id: String, _ name: String, _ labels: [String: String]?, _ filters: [String: [String]]
    ) -> Bool {
        Lookup.hasPrefix(id, filters["id"] ?? []) && Lookup.hasPrefix(name, filters["name"] ?? [])
            && (filters["names"] ?? [name]).contains(name) && Lookup.matches(labels, filters["label"] ?? [])
    }
}
