import EngineHTTP
import Reports
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Telemetry

/// Certificates and tokens for the tasks of services with `container.identity`.
struct IdentityFeature: DaemonFeature {
    private let identities: TaskIdentities

    init(_ node: NodeParts) { identities = node.tasks.identities }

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
        return renewalFindings
            + store.services.sorted.compactMap(ShortNameCheck(store).notice).map {
                Finding.note(.policy, $0.problem, remedy: $0.remedy)
            }
    }

    /// They need no manager, whose absence is the usual cause.
    private var renewalFindings: [Finding] {
        let failing: [TaskIdentities.Report] = identities.reports.values.filter { $0.error != nil }
        guard let first = failing.min(by: { ($0.lease?.expiresAt ?? .zero) < ($1.lease?.expiresAt ?? .zero) }) else {
            return []
        }
        let end: String? = first.lease.map { Timestamp(nanoseconds: $0.expiresAt.seconds * 1_000_000_000).description }
        let effect: String = end.map { "is valid until \($0) and cannot be renewed" } ?? "cannot be issued"
        let others: String = failing.count > 1 ? " (and \(failing.count - 1) more)" : ""
        return [
            .problem(
                .daemon, "the identity of \(first.name)\(others) \(effect): \(first.error ?? "")",
                remedy: "let this node reach a manager that has a quorum, and check `swarmctl identity ls` there")
        ]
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
