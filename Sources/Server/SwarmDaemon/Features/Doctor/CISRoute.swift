import Admission
import Diagnostics
import EngineHTTP
import LibCrypto
import NIOHTTP1
import Ports
import Reports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// `GET /swarmd/doctor/cis`: collects the facts for the CIS Docker Benchmark from the store and from every node.
enum CISRoute {
    private static let call = NodeCall<AnyManager, EmptyObject, NodeSettings>("nodes.settings")
    private static let callTimeout: Duration = .seconds(5)
    private static let totalTimeout: Duration = .seconds(60)

    static func add(to router: inout Router, _ api: NodeAPI) {
        router.on(.GET, "/swarmd/doctor/cis", access: .operator) { _ in
            let report = CISReport(hostname: api.facts.hostname, findings: try await facts(api).findings)
            return try .report(report)
        }
    }

    /// Makes this node report its settings to managers.
    @NodeLoop static func addCalls(on host: DaemonHost) {
        host.calls.on(call) { _, _ throws(SwarmError) in try await settings(of: host.api) }
    }

    private static func facts(_ api: NodeAPI) async throws -> SwarmFacts {
        let store = try await api.read()
        var facts = SwarmFacts()
        (facts.nodes, facts.networks) = (store.nodes.sorted, store.networks.sorted)
        (facts.services, facts.secretCount) = (store.services.sorted, store.secrets.ids.count)
        facts.spec = store.cluster?.spec ?? facts.spec
        facts.rootCreatedAt = store.cluster?.tlsInfo.trustRoot.flatMap(creationTime)
        for service in facts.services {
            let policies = try store.imageRequirements(stack: service.spec.labels?[StackLabel.namespace]).policies
            if policies.contains(where: { $0.policy.keys != nil }) {
                facts.servicesNeedingSignatures.insert(service.id)
            }
        }
        let nodes = facts.nodes.filter { $0.status.state != "down" }.map(\.id)
        let results = await api.node.nodeCalls.callAll(
            call, on: nodes, timeout: callTimeout, totalTimeout: totalTimeout
        ) { _ in EmptyObject() }
        facts.settings = results.compactMapValues { try? $0.get() }
        return facts
    }

    private static func creationTime(ofCertificate pem: String) -> Timestamp? {
        guard let block = try? PEMBlock.parse(Array(pem.utf8)).first,
            let certificate = try? X509Certificate(der: block.bytes)
        else { return nil }
        return Timestamp(seconds: Double(certificate.notBefore))
    }

    private static func settings(of api: NodeAPI) async throws(SwarmError) -> NodeSettings {
        guard let record = await record(of: api) else { throw SwarmError(.unavailable, SwarmText.notMember) }
        var settings = NodeSettings(
            listenHost: HostAndPort.host(of: record.listenAddress),
            advertiseHost: HostAndPort.host(of: record.advertiseAddress),
            dataPathHost: HostAndPort.host(
                of: record.dataPathAddress.isEmpty ? record.advertiseAddress : record.dataPathAddress),
            hasAppArmor: api.facts.hasAppArmor)
        let images = Dictionary(try await api.images.images().map { ($0.id, $0.configuration) }) { first, _ in first }
        for container in try await api.runtime.containers() where container.state == .running {
            guard container.request?.standalone == nil, let service = container.labels["com.docker.swarm.service.id"],
                let image = images[container.imageID]
            else { continue }
            settings.images[service] = NodeSettings.ImageDefaults(
                user: image.user ?? "", hasHealthCheck: image.healthcheck?.test?.first ?? "NONE" != "NONE")
        }
        return settings
    }

    @NodeLoop private static func record(of api: NodeAPI) -> NodeRecord? { api.node.driver.session?.record }
}
