import APITypes
import Admission
import EngineHTTP
import NIOCore
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel
import SwarmNode

extension EngineRoutes {
    func addSwarm(_ router: inout Router) {
        router.on(.POST, "/swarm/init", access: .admin) { try await initialize($0) }
        router.on(.POST, "/swarm/join", access: .admin) { try await join($0) }
        router.on(.POST, "/swarm/leave", access: .admin) { request in
            _ = try await node.submit(.leaveSwarm(force: request.flag("force")), as: request.principal)
            return Response(.ok)
        }
        router.on(.GET, "/swarm", access: .admin) { _ in
            guard let cluster = try await managed().cluster else { return Response(.serviceUnavailable) }
            return try Self.json(ClusterWithTokens(cluster: cluster))
        }
        router.on(.POST, "/swarm/update", access: .admin) { request in
            let version = try request.requiredVersion("swarm")
            let spec = try await request.decode(ClusterSpec.self)
            _ = try await node.submit(
                .updateSwarm(
                    version: version, spec,
                    SwarmRotation(
                        workerToken: request.strictFlag("rotateWorkerToken"),
                        managerToken: request.strictFlag("rotateManagerToken"),
                        unlockKey: request.strictFlag("rotateManagerUnlockKey"))), as: request.principal)
            return Response(.ok)
        }
        router.on(.GET, "/swarm/unlockkey", access: .admin) { _ in
            try Self.json(["UnlockKey": .string(try await node.unlockKey())] as JSONValue)
        }
        router.on(.POST, "/swarm/unlock", access: .admin) { request in
            try await node.unlock(try await request.decode(SwarmUnlockBody.self).UnlockKey ?? "")
            return Response(.ok)
        }
        router.on(.GET, "/nodes", access: .viewer, stacks: .shared, mayBlock: false) { request in
            let filters = try request.filters(["id", "name", "label", "node.label", "role", "membership"])
            let roles = try QueryFilters.words("role", in: filters, among: ["manager", "worker"])
            let memberships = try QueryFilters.words("membership", in: filters, among: ["accepted", "pending"])
            // Who is listed was let in: nobody waits at the door here.
            let nodes = try await managed().nodes.sorted.filter { node in
                guard roles?.contains(node.spec.role) != false, memberships?.contains("accepted") != false
                else { return false }
                return Lookup.hasPrefix(node.id, filters["id"] ?? [])
                    && Lookup.hasPrefix(node.description.hostname ?? "", filters["name"] ?? [])
                    && Lookup.matches(node.spec.labels, filters["node.label"] ?? [])
                    && Lookup.matches(node.description.engine.labels, filters["label"] ?? [])
            }
            return try Self.json(nodes.map(Self.withDockerVersion))
        }
        router.on(.GET, "/nodes/{id}", access: .viewer, stacks: .shared, mayBlock: false) { request in
            try Self.json(Self.withDockerVersion(try await findNode(request.capture("id"))))
        }
        router.on(.POST, "/nodes/{id}/update", access: .operator, mayBlock: false) { request in
            let found = try await findNode(request.capture("id"))
            let version = try request.requiredVersion("node")
            let spec = try await request.decode(NodeSpec.self)
            // A manager holds every secret. A version from the future could be one with another role.
            if spec.role != found.spec.role || version > found.version.index {
                try request.require(.admin, to: "change the role of a node")
            }
            _ = try await node.submit(.updateNode(id: found.id, version: version, spec), as: request.principal)
            return Response(.ok)
        }
        router.on(.DELETE, "/nodes/{id}", access: .admin, mayBlock: false) { request in
            // Here a shared name stays ambiguous: the user may well mean the node that has left.
            let nodes = try await managed().nodes
            let found = try Lookup.find(request.capture("id"), "node", in: nodes) { $0.description.hostname }
            let removal = ControlRequest.removeNode(
                id: found.id, force: request.flag("force"), isWiped: request.flag("wiped"))
            guard case .created(_, let warnings) = try await node.submit(removal, as: request.principal) else {
                return Response(.ok)
            }
            return try Self.json(["Warnings": .strings(warnings)] as JSONValue)
        }
    }

    /// Every release of swarmd serves the same version of the API, so this holds for every node.
    private static func withDockerVersion(_ stored: Node) -> Node {
        guard let release = stored.description.engine.engineVersion else { return stored }
        var node = stored
        node.description.engine.engineVersion = dockerVersion
        node.description.engine.swarmdVersion = release
        return node
    }

    private func findNode(_ argument: String) async throws(SwarmError) -> Node {
        try Lookup.node(argument, in: await managed().nodes)
    }

    private func initialize(_ request: Request) async throws -> Response {
        let body = try await request.decode(SwarmInitBody.self)
        let listen = body.ListenAddr ?? ""
        guard !listen.isEmpty else {
            throw SwarmError(.invalidArgument, "invalid ListenAddr \"\": invalid empty address")
        }
        var asked = SwarmInitialization(listenAddress: listen, advertiseAddress: body.AdvertiseAddr ?? "")
        asked.dataPathAddress = body.DataPathAddr ?? ""
        asked.dataPathPort = body.DataPathPort ?? 0
        if asked.dataPathPort != 0 && !(1024...49151).contains(asked.dataPathPort) {
            throw SwarmError(
                .unknown, "Datapath port number is not in valid range (1024-49151) : \(asked.dataPathPort)")
        }
        asked.forceNewCluster = body.ForceNewCluster ?? false
        asked.availability = body.Availability ?? ""
        // As Docker does: an empty list, which its client sends, shows no pool; an absent one shows the default.
        asked.defaultAddressPool = body.DefaultAddrPool ?? ["10.0.0.0/8"]
        for pool in asked.defaultAddressPool where IPv4Subnet(pool) == nil {
            guard IPv6Subnet(pool) != nil else { throw SwarmError(.invalidArgument, "invalid CIDR address: \(pool)") }
            throw SwarmError(
                .invalidArgument, "address pool \(pool) is IPv6: use an IPv4 pool, and create networks with --ipv6")
        }
        asked.subnetSize = body.SubnetSize ?? 0
        if asked.subnetSize > 30 {
            throw SwarmError(.unknown, "subnet size is out of range: \(asked.subnetSize)")
        }
        asked.spec = body.Spec ?? ClusterSpec()
        try LogDriverCheck.checkDefault(of: asked.spec, replacing: nil)
        if body.AutoLockManagers == true { asked.spec.encryptionConfig = EncryptionConfig(autoLockManagers: true) }
        guard case .created(let id, _) = try await node.submit(.initializeSwarm(asked), as: request.principal) else {
            return Response(.ok)
        }
        return .json(.ok, JSONString.quoted(id))
    }

    private func join(_ request: Request) async throws -> Response {
        let body = try await request.decode(SwarmJoinBody.self)
        let listen = body.ListenAddr ?? ""
        guard !listen.isEmpty else {
            throw SwarmError(.invalidArgument, "invalid ListenAddr \"\": invalid empty address")
        }
        guard let remotes = body.RemoteAddrs, !remotes.isEmpty else {
            throw SwarmError(.invalidArgument, "at least 1 RemoteAddr is required to join")
        }
        let availability = body.Availability ?? ""
        guard ["", "active", "pause", "drain"].contains(availability) else {
            throw SwarmError(.unknown, "invalid Availability: \"\(availability)\"")
        }
        try await node.join(
            SwarmJoining(
                listenAddress: listen, advertiseAddress: body.AdvertiseAddr ?? "",
                dataPathAddress: body.DataPathAddr ?? "", remoteAddresses: remotes,
                joinToken: body.JoinToken ?? "", availability: availability))
        return Response(.ok)
    }
}
