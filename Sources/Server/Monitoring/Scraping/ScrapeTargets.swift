package import Store
package import SwarmCore
package import SwarmModel

/// The tasks that ask to be scraped, as one scraper may see them.
package struct ScrapeTargets: Sendable {
    /// An entry of Prometheus' HTTP service discovery.
    package struct Group: Encodable, Sendable {
        package var targets: [String]
        package var labels: [String: String]
    }

    private let store: ObjectStore
    private let principal: Principal

    package init(_ store: ObjectStore, for principal: Principal) { (self.store, self.principal) = (store, principal) }

    /// One for each task that should run, and one for a service that has none left. Those that cannot answer are down.
    package func groups(at address: String) -> [Group] {
        store.services.sorted.filter { request(of: $0) != nil }.flatMap { (service: Service) -> [Group] in
            func group(_ id: ObjectID, _ instance: String, node: ObjectID?) -> Group {
                var labels: [String: String] = ["__metrics_path__": "/targets/" + id, "instance": instance]
                labels["service"] = service.spec.name
                labels["stack"] = service.spec.labels?[StackLabel.namespace]
                labels["partner"] = store.partner(of: service.spec)?.spec.name
                labels["node"] = node.flatMap { store.nodes[$0]?.displayName }
                return Group(targets: [address], labels: labels)
            }
            let spec: ServiceSpec = store.partner(of: service.spec)?.spec ?? service.spec
            let tasks: [SwarmTask] = store.tasks(ofService: service.id).filter {
                spec.isJob ? $0.status.state == .running : $0.desiredState <= .running
            }
            if tasks.isEmpty, !spec.isJob, spec.isGlobal || spec.isExternal || spec.replicas > 0 {
                return [group(service.id, service.spec.name, node: nil)]
            }
            return tasks.map { group($0.id, $0.containerName, node: $0.nodeID) }
        }
    }

    /// Throws why the target cannot be scraped.
    package func find(_ id: ObjectID) throws(SwarmError) -> (service: ObjectID, node: ObjectID, page: HTTPProbeTarget) {
        let task: SwarmTask? = store.tasks[id]
        guard let service = store.services[task?.serviceID ?? id], let labels = request(of: service) else {
            throw SwarmError(.notFound, "no such target")
        }
        guard let page = labels.page else { throw SwarmError(.invalidArgument, ScrapeLabels.requirement) }
        guard let task else { throw SwarmError(.unavailable, "the service has no task") }
        guard task.quarantine == nil else { throw SwarmError(.unavailable, "the task is quarantined") }
        guard let node = task.nodeID, task.status.state == .starting || task.status.state == .running else {
            throw SwarmError(.unavailable, "the task is not running")
        }
        return (service.id, node, page)
    }

    private func request(of service: Service) -> ScrapeLabels? {
        principal.covers(stack: service.spec.labels?[StackLabel.namespace]) ? ScrapeLabels(service.spec.labels) : nil
    }
}
