import Admission
import Diagnostics
import EngineHTTP
import LibCrypto
import Reports
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Telemetry

/// Certificates and tokens for the tasks of services with `container.identity`.
struct IdentityFeature: DaemonFeature {
    private let identities: TaskIdentities
    private let view: NodeView

    init(_ node: NodeParts) { (identities, view) = (node.tasks.identities, node.view) }

    func addCalls(to calls: ClusterCallServer) {
        identities.issuer.add(to: calls)
        calls.on(IdentityRoutes.call) { question, _ throws(SwarmError) in
            await identities.notice(version: question.version)
            return await identities.allReports
        }
    }

    func addRoutes(to router: inout Router, _ api: NodeAPI) { IdentityRoutes(api: api).add(to: &router) }
    func tick() { identities.refresh() }
    func sessionClosed() { identities.reset() }

    func diagnose(_ state: inout DaemonState, _ api: NodeAPI) async -> [Finding] {
        let store: ObjectStore = api.snapshot()
        return issueFindings
            + store.services.sorted.compactMap(ShortNameCheck(store).notice).map {
                Finding.note(.policy, $0.problem, remedy: $0.remedy)
            }
    }

    /// They need no manager, whose absence is the usual cause.
    private var issueFindings: [Finding] {
        let failing: [TaskIdentities.Report] = identities.reports.values.filter { $0.error != nil && $0.lease == nil }
        guard let first = failing.min(by: { $0.name < $1.name }) else { return [] }
        let others: String = failing.count > 1 ? " (and \(failing.count - 1) more)" : ""
        return [
            .problem(
                .daemon, "the identity of \(first.name)\(others) cannot be issued: \(first.error ?? "")",
                remedy: "let this node reach a manager that has a quorum, and check `swarmctl identity ls` there")
        ]
    }

    /// A task's identity lasts a day at most, so it is listed only while its renewal fails.
    func expiries() async -> [Expiry] {
        var all: [Expiry] = []
        if view.isManager, let root = try? IdentityKeys.stored(in: view.store)?.current.root,
            let term = try? X509Certificate(der: root).term
        {
            all.append(Expiry(.identityRoot, "swarm", "the root CA certificate of the services' identities", term))
        }
        let failing: [TaskIdentities.Report] = identities.reports.values.filter { $0.error != nil && $0.lease != nil }
        guard let first = failing.min(by: { ($0.lease?.expiresAt ?? .zero) < ($1.lease?.expiresAt ?? .zero) }),
            let lease = first.lease
        else { return all }
        let others: String = failing.count > 1 ? " (and \(failing.count - 1) more)" : ""
        let term = Expiry.Term(from: lease.receivedAt, to: lease.expiresAt)
        var expiry = Expiry(.taskIdentity, "tasks", "the identity of \(first.name)\(others)", term)
        (expiry.cause, expiry.isFailing) = (first.error, true)
        return all + [expiry]
    }

    func addMetrics(to page: inout MetricsPage) {
        let reports: [TaskIdentities.Report] = Array(identities.reports.values)
        guard !reports.isEmpty else { return }
        let failing: Int = reports.count { $0.error != nil }
        page.gauge("swarmd_identity_failing_tasks", "Tasks whose identity cannot be issued or renewed.", failing)
        guard let first = reports.compactMap(\.lease?.expiresAt).min() else { return }
        page.gauge("swarmd_identity_expiry_timestamp_seconds", "When the first identity expires.", first.seconds)
    }
}
