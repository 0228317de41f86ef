package import APITypes
import Admission
import Store
package import SwarmCore
package import SwarmModel

/// What `swarmctl edge ls` shows a caller.
package enum EdgeListing {
    /// `problems` are those that Traefik reports, by the routes' keys.
    package static func report(
        _ state: EdgeState, problems: [String: String] = [:], for principal: Principal, at now: Timestamp,
        portProblem: (ObjectID) -> String? = { _ in nil }
    ) -> EdgeReport {
        var rows: [String: EdgeReport.Host] = [:]
        var review: RouteReview = RouteReview(state.store)
        let refusals: [ObjectID: String] = state.byService(problems)
        let isServed: [ObjectID: Bool] = state.sites.reduce(into: [:]) { $0[$1.route.serviceID] = $1.isServed }
        for service in state.store.services.sorted.sorted(by: { $0.spec.name < $1.spec.name }) {
            let (spec, stack): (ServiceSpec, String?) = (service.spec, service.spec.labels?[StackLabel.namespace])
            guard principal.covers(stack: stack) else { continue }
            let failure: RouteProblem? = review.review(spec).failure
            guard failure != nil || isServed[service.id] != nil else { continue }
            var problem: String? = failure?.sentence ?? refusals[service.id]
            if state.serviceID == nil { problem = "the edge is disabled" }
            if isServed[service.id] == false { problem = problem ?? "it is on no network of the edge" }
            if state.servingNodes.isEmpty { problem = problem ?? "the edge has no ready task" }
            problem = problem ?? portProblem(service.id)
            let hosts: Set<String> =
                (RouteLabels(spec.labels) ?? RouteLabels(spec.taskTemplate.containerSpec?.labels))?.hosts ?? []
            for host in hosts.isEmpty && problem != nil ? [""] : hosts {
                let key: String = host.isEmpty ? " " + spec.name : host
                var row: EdgeReport.Host = rows[key] ?? EdgeReport.Host(host)
                row.services.append(spec.name)
                if let stack, !row.stacks.contains(stack) { row.stacks.append(stack) }
                row.error = row.error ?? problem.map { "\(spec.name): \($0)" }
                rows[key] = row
            }
        }
        for (host, record) in state.certificates where rows[host] == nil && (record.isKept || record.uploaded != nil) {
            guard principal.stacks == nil || record.uploaders?.allSatisfy(principal.covers) == true else { continue }
            rows[host] = EdgeReport.Host(host)
        }
        let queue: OrderQueue = OrderQueue(state, at: now)
        let hosts: [EdgeReport.Host] = rows.sorted { $0.key < $1.key }.map {
            // A route that only names another stack's host must not show its certificate.
            state.owners[$1.name]?.contains(where: principal.covers) == false && !$1.services.isEmpty
                ? $1 : withCertificate($1, state, queue, at: now)
        }
        return EdgeReport(isEnabled: state.serviceID != nil, directory: state.settings?.directory, hosts: hosts)
    }

    private static func withCertificate(
        _ row: EdgeReport.Host, _ state: EdgeState, _ queue: OrderQueue, at now: Timestamp
    ) -> EdgeReport.Host {
        // A host that is not served now may still have its certificate.
        let host = state.choice.hosts[row.name] ?? CertificateChoice.Host(pair: state.certificates[row.name]?.ordered)
        var row: EdgeReport.Host = row
        if let order = host.order, let settings = state.settings {
            row.certificate = "pending"
            row.nextOrderAt = max(state.certificates[order]?.nextOrder(settings) ?? now, now)
            row.error =
                row.error ?? queue.obstacles[order] ?? state.certificates[order]?.currentError(settings, at: now)
        }
        guard let pair = host.pair else { return row }
        (row.certificate, row.issuer, row.expiresAt) = (
            host.isUploaded ? "uploaded" : "acme", pair.issuer, pair.notAfter
        )
        if pair.notAfter <= now { row.error = row.error ?? "the certificate has expired" }
        return row
    }

    /// The state of each routed host's certificate, in a few words.
    package static func certificates(_ state: EdgeState, for principal: Principal, at now: Timestamp) -> [String:
        String]
    {
        let queue: OrderQueue = OrderQueue(state, at: now)
        return state.owners.filter { $0.value.contains(where: principal.covers) }.keys.reduce(into: [:]) { all, name in
            let host: EdgeReport.Host = withCertificate(EdgeReport.Host(name), state, queue, at: now)
            var text: String = host.certificate == "pending" ? "pending, self-signed until then" : "self-signed"
            if let end = host.expiresAt {
                text = (end > now ? "valid until " : "expired on ") + end.description.prefix(10)
            }
            all[name] = text + (host.error.map { " (\($0))" } ?? "")
        }
    }
}
