import Orchestration
package import Store
package import SwarmCore
package import SwarmModel

/// A service's revisions as the API shows them, and the request that returns to one.
package struct ServiceHistory {
    /// Oldest first.
    package private(set) var revisions: [ServiceRevision]
    private let service: Service
    private let log: RevisionLog

    package init(of service: Service, in store: ObjectStore) throws(SwarmError) {
        self.service = service
        do {
            log = try RevisionLog(of: service)
            revisions = try log.revisions(of: service)
        } catch {
            throw SwarmError(.internal, "cannot read the history of service \(service.spec.name)", cause: "\(error)")
        }
        guard service.updateStatus == nil, !service.spec.isJob, let last = revisions.indices.last else { return }
        // The leader sets the status a moment after the request.
        let isOutdated: Bool = store.tasks(ofService: service.id).contains { task in
            task.desiredState <= .running && !task.isUpToDate(with: service, on: store.nodes[task.nodeID ?? ""])
        }
        if isOutdated { (revisions[last].outcome, revisions[last].message) = ("updating", nil) }
    }

    /// The request carries the revision's specification and credential, so a leader of any release can carry it out.
    package func rollback(to number: Int) throws(SwarmError) -> ControlRequest {
        guard let revision = revisions.first(where: { $0.number == number }) else {
            let kept: String = revisions.map { String($0.number) }.joined(separator: ", ")
            throw SwarmError(.notFound, "service \(service.spec.name) has no revision \(number): it has \(kept)")
        }
        guard !revision.isCurrent else {
            throw SwarmError(.failedPrecondition, "service \(service.spec.name) is at revision \(number) already")
        }
        var options: ServiceUpdateOptions = ServiceUpdateOptions()
        options.revision = number
        options.registryAuth = LoginScope.bind(log.registryAuth(ofRevision: number, of: service), to: service.spec)
        let spec: ServiceSpec = StandingPolicy.restoring(
            revision.spec, before: revisions.filter { $0.number > number }.map(\.spec))
        return .updateService(id: service.id, version: service.version.index, spec, options)
    }
}

extension ObjectStore {
    /// Throws if a revision names a secret, config or network that has been removed.
    func checkReferences(ofRevision number: Int, _ spec: ServiceSpec) throws(SwarmError) {
        let container: ContainerSpec? = spec.taskTemplate.containerSpec
        var missing: [String] = []
        missing += (container?.secrets ?? []).filter { secrets[$0.secretID] == nil }.map { "secret \($0.secretName)" }
        missing += (container?.configs ?? []).filter { configs[$0.configID] == nil }.map { "config \($0.configName)" }
        missing += spec.attachments.compactMap(\.target)
            .filter { networks[$0] == nil && PredefinedNetwork.name($0) == nil }.map { "network \($0)" }
        guard !missing.isEmpty else { return }
        throw SwarmError(
            .failedPrecondition,
            "cannot roll back service \(spec.name) to revision \(number): it uses \(missing.joined(separator: ", ")), "
                + "which \(missing.count == 1 ? "has" : "have") been removed. Choose another revision, or use service "
                + "update")
    }
}
