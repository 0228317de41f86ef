import ClusterSecurity
import ContainerdRuntime
import Diagnostics
import Dispatching
import DockerAPI
import EngineHTTP
import LibCrypto
import NIOHTTP1
import Peering
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Telemetry

/// Gathers the list of all that expires, and adds what no other feature contributes.
final class ExpiryFeature: DaemonFeature {
    private nonisolated static let call = NodeCall<AnyManager, EmptyObject, ExpiryList>(
        "nodes.expiries", isSlow: true, request: .json, response: .json)

    private let context: NodeContext
    private let view: NodeView
    private var features: [any DaemonFeature] = []

    init(_ node: NodeParts) { (context, view) = (node.context, node.view) }

    func addCalls(to calls: ClusterCallServer) {
        calls.on(Self.call) { _, _ throws(SwarmError) in await Self.list(of: self.features, self.context.clock) }
    }

    func start(on host: DaemonHost) async { features = host.api.node.features }

    func addRoutes(to router: inout Router, _ api: NodeAPI) {
        router.on(.GET, "/swarmd/expiries", access: .viewer) { request in
            try .report(await Self.list(api, for: request.principal, ofAllNodes: true))
        }
    }

    // MARK: The list

    /// This node's part. On a manager it includes what the store holds.
    @concurrent nonisolated static func list(
        of features: [any DaemonFeature], _ clock: any NodeClock
    ) async -> ExpiryList {
        var all: [Expiry] = []
        for feature in features { all += await feature.expiries() }
        return ExpiryList(all, at: clock.timestamp())
    }

    /// It needs no quorum, which an expiry may have ended. A worker has only its own part.
    @concurrent nonisolated static func list(
        _ api: NodeAPI, for principal: Principal, ofAllNodes: Bool
    ) async -> ExpiryList {
        let store: ObjectStore = await api.snapshot()
        var list: ExpiryList = await list(of: api.node.features, api.node.context.clock)
        if ofAllNodes {
            let own: ObjectID? = await api.view.nodeID
            let others: [Node] = store.nodes.sorted.filter { $0.id != own }
            let answers = await api.node.nodeCalls.callAll(
                call, on: others.map(\.id).filter { !store.isNodeDown($0) }, timeout: .seconds(3),
                totalTimeout: .seconds(10)
            ) { _ in EmptyObject() }
            var (lists, silent): ([(node: String, list: ExpiryList)], [String]) = ([(api.facts.hostname, list)], [])
            for node in others {
                let name: String = node.description.hostname ?? node.id
                if case .success(let part)? = answers[node.id] {
                    lists.append((name, part))
                } else {
                    silent.append(name)
                }
            }
            list = ExpiryList(merging: lists)
            list.unanswered = silent
        }
        return list.shown(toAdmin: principal.role >= .admin)
    }

    nonisolated static func add(_ list: ExpiryList, to page: inout MetricsPage) {
        for row in list.rows {
            let labels: LabelSet = ["kind": row.kind, "name": row.name]
            page.gauge("swarmd_expiry_timestamp_seconds", "When it expires.", row.expiresAt.seconds, labels)
            page.gauge(
                "swarmd_expiry_urgency", "1 if its renewal is due, 2 if that is urgent, and otherwise 0.",
                row.state == .urgent ? 2 : row.state == .due ? 1 : 0, labels)
        }
    }

    // MARK: Its own entries

    func expiries() async -> [Expiry] {
        let (store, now): (ObjectStore?, Timestamp) = (view.isManager ? view.store : nil, context.clock.timestamp())
        let (configuration, tasks): (DaemonConfiguration, TaskList) = (context.configuration, view.assignedTasks)
        let own: [Expiry] = nodeCertificates
        let others: [Expiry]? = try? await BlockingWork.run {
            ExpiringFiles(configuration: configuration, tasks: Array(tasks), now: now).expiries
                + Self.clientCertificates + (store.map { Self.stored(in: $0, at: now) } ?? [])
        }
        return own + (others ?? [])
    }

    private var nodeCertificates: [Expiry] {
        guard let (chain, roots) = view.certificates, let leaf = chain.first,
            let root = roots.min(by: { $0.notAfter < $1.notAfter })
        else { return [] }
        let ca: Expiry? = .chain(
            .swarmRoot, "swarm", "the swarm's root CA certificate", ([root] + chain.dropFirst()).map(\.term))
        let term = Expiry.Term(from: leaf.validFrom + CertificateAuthority.backdate, to: leaf.validUntil)
        let name: String = context.facts.hostname
        return [ca, Expiry(.nodeCertificate, name, "the certificate of node \(name)", term)].compactMap(\.self)
    }

    private nonisolated static var clientCertificates: [Expiry] {
        ClientCertificates.latest.map {
            let serial: String = Hexadecimal.encode($0.serial)
            var expiry = Expiry(.clientCertificate, serial, "the client certificate \(serial)", $0.term)
            expiry.privateName = $0.term.holder
            return expiry
        }
    }

    private nonisolated static func stored(in store: ObjectStore, at now: Timestamp) -> [Expiry] {
        var all: [Expiry] = []
        for resource in store.resources(ofKind: AccessToken.kind) {
            guard let end = try? resource.spec.payload(as: AccessToken.self).expiresAt else { continue }
            let term = Expiry.Term(from: resource.createdAt, to: end)
            var expiry = Expiry(.token, resource.id, "the access token \(resource.id)", term)
            expiry.privateName = resource.spec.name
            all.append(expiry)
        }
        for resource in store.resources(ofKind: PeerRecord.kind) {
            guard let roots = try? resource.spec.payload(as: PeerRecord.self).activeLink?.roots else { continue }
            let name: String = resource.spec.name
            all += Expiry.bundle(.peerRoot, name, "the root CA certificate of peer \(name)", .init(pem: roots), at: now)
        }
        for resource in store.resources(ofKind: BackupTarget.kind) {
            guard let roots = try? resource.spec.payload(as: BackupTarget.self).caCertificates else { continue }
            let name: String = resource.spec.name
            all += Expiry.bundle(
                .backupCA, name, "the CA certificate of backup target \(name)", .init(pem: roots), at: now)
        }
        return all
    }
}

extension X509Certificate {
    var term: Expiry.Term {
        Expiry.Term(
            (subject.commonNames.first ?? subject.description).debugDescription, from: validFrom, to: validUntil)
    }
}

extension [Expiry.Term] {
    /// Leaves out what is no certificate.
    init(pem: String) {
        let blocks: [PEMBlock] = (try? PEMBlock.parse([UInt8](pem.utf8))) ?? []
        self = blocks.compactMap { try? X509Certificate(der: $0.bytes).term }
    }
}
