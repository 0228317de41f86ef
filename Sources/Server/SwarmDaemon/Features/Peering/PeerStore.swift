import ClusterSecurity
import Dispatching
import LibCrypto
import Peering
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Reads and changes the peers' records, and derives this swarm's catalogs.
struct PeerStore: Sendable {
    typealias Submit = @Sendable (ControlRequest) async throws(SwarmError) -> ControlResponse

    private static let maximumAttempts: Int = 4

    let driver: NodeDriver
    /// The gateways' port, which is the same on all nodes.
    let port: UInt16
    let submit: Submit

    /// Writes in the daemon's own name, unless `submit` is given.
    init(_ driver: NodeDriver, port: UInt16, submit: Submit? = nil) {
        let asDaemon: Submit = { request throws(SwarmError) in
            try await driver.write(needsManager: true) {
                .request(ticket: $0, request, freshTokens: nil, principal: .daemon)
            }
        }
        (self.driver, self.port, self.submit) = (driver, port, submit ?? asDaemon)
    }

    /// By name.
    static func records(in store: ObjectStore) -> [String: PeerRecord] {
        var records: [String: PeerRecord] = [:]
        for resource in store.resources(ofKind: PeerRecord.kind) {
            records[resource.spec.name] = try? resource.spec.payload(as: PeerRecord.self)
        }
        return records
    }

    static func directory(in store: ObjectStore) -> PeerDirectory {
        let peers: [PeerDirectory.Peer] = store.resources(ofKind: PeerRecord.kind).compactMap { resource in
            guard let record = try? resource.spec.payload(as: PeerRecord.self), let link = record.activeLink else {
                return nil
            }
            return PeerDirectory.Peer(id: resource.id, name: resource.spec.name, block: record.block, link: link)
        }
        let signature: CustomResource? = store.resource(ofKind: PeerCrossSignature.kind, named: PeerCrossSignature.name)
        return PeerDirectory(
            peers: peers.sorted { $0.name < $1.name },
            crossSigned: try? signature?.spec.payload(as: PeerCrossSignature.self).certificate)
    }

    static func digest(of secret: String) -> String { SHA256.digest(of: Array(secret.utf8)) }

    /// What this swarm tells the peer `name`. Without `gateways`, it names its managers.
    func catalog(for name: String, gateways: [GatewayAddress], in store: ObjectStore) async -> PeerCatalog {
        let nodes: [Node] = store.nodes.sorted
        var addresses: [GatewayAddress] = gateways
        if addresses.isEmpty {
            for node in nodes where node.spec.role == "manager" {
                if let address = await address(of: node) { addresses.append(address) }
            }
        }
        var catalog: PeerCatalog = PeerCatalog(
            clusterID: store.cluster?.id ?? "", roots: store.cluster?.believedRoots ?? "",
            gateways: Array(addresses.prefix(GatewayAddress.maximumCount)),
            nodes: nodes.prefix(PeerCatalog.maximumNodes).map(\.id),
            exports: Array(Self.exports(to: name, in: store).prefix(PeerCatalog.maximumExports)))
        for (index, export) in catalog.exports.enumerated() {
            let service: ServiceEndpoints? = store.services.named(export.name).map { ServiceEndpoints($0, in: store) }
            if service?.readyEndpoints.isEmpty != false { catalog.exports[index].isUnready = true }
        }
        catalog.revision = PeerDirectory.Revision(epoch: await epoch, index: store.index)
        return catalog
    }

    static func exports(to name: String, in store: ObjectStore) -> [PeerCatalog.Export] {
        PeerCatalog.exports(of: store.services.sorted.lazy.map(\.spec), to: name)
    }

    /// Where a node of this swarm accepts links.
    @NodeLoop func address(of node: Node) -> GatewayAddress? {
        let own: String? = node.id == driver.nodeID ? driver.session?.record.advertiseAddress : nil
        return [own, node.status.addr].lazy.compactMap { text in
            text.flatMap { try? GatewayAddress(parsing: HostAndPort.host(of: $0), defaultPort: port) }
        }.first
    }

    @NodeLoop private var epoch: UInt64 { driver.epoch ?? 0 }

    /// Lets `change` edit one record and return its name. It runs again if that record has changed meanwhile.
    @discardableResult
    func update(
        _ change: @Sendable (inout [String: PeerRecord], ObjectStore) throws(SwarmError) -> String
    ) async throws(SwarmError) -> (name: String, record: PeerRecord?, store: ObjectStore) {
        var attempts: Int = 0
        while true {
            let store: ObjectStore = try await driver.read()
            let before: [String: PeerRecord] = Self.records(in: store)
            var records: [String: PeerRecord] = before
            let name: String = try change(&records, store)
            attempts += 1
            do throws(SwarmError) {
                if records[name] != before[name] { try await write(records[name], named: name, in: store) }
                return (name, records[name], store)
            } catch {
                guard [.outdatedVersion, .conflict].contains(error.code), attempts < Self.maximumAttempts else {
                    throw error
                }
            }
        }
    }

    /// Stores a peer's catalog, and returns the peer's name and record.
    @discardableResult
    func follow(
        _ catalog: PeerCatalog, of peerID: ObjectID
    ) async throws(SwarmError) -> (name: String, record: PeerRecord?, store: ObjectStore) {
        _ = try catalog.trust()
        return try await update { records, store throws(SwarmError) in
            guard let name = store.resources[peerID]?.spec.name else { throw PeerCredentials.stranger }
            try records[name]?.link?.follow(catalog)
            return name
        }
    }

    /// Lets all nodes know whether the leader reaches a peer, if any service has a share to send.
    func record(isDown: Bool, of peer: PeerDirectory.Peer) async throws(SwarmError) {
        guard isDown != (peer.link.isDown == true) else { return }
        try await update { records, store throws(SwarmError) in
            guard let name = store.resources[peer.id]?.spec.name else { throw PeerCredentials.stranger }
            let isNeeded: Bool = isDown && store.services.sorted.contains { !$0.spec.options.peerShare.isEmpty }
            records[name]?.link?.isDown = isNeeded ? true : nil
            return name
        }
    }

    /// Creates or replaces a resource, or removes it for nil.
    func write<Payload: ResourcePayload>(
        _ payload: Payload?, named name: String, in store: ObjectStore
    ) async throws(SwarmError) {
        let request: ResourceRequest
        switch (store.resource(ofKind: Payload.kind, named: name), payload) {
        case (nil, nil): return
        case (nil, let payload?): request = .create(try CustomResourceSpec(name: name, payload))
        case (let old?, nil): request = .remove(kind: Payload.kind, id: old.id)
        case (var old?, let payload?):
            try old.spec.setPayload(payload)
            request = .update(id: old.id, version: old.version.index, old.spec)
        }
        _ = try await submit(.resource(request))
    }
}

extension PeerCatalog {
    func trust() throws(SwarmError) -> TrustBundle {
        try validate()
        return try TrustBundle(pem: Array(roots.utf8), clusterID: clusterID)
    }
}
