import Admission
package import Store
package import SwarmCore
package import SwarmModel

/// Decides which task gets which identity. A node only names the task; all else comes from the store.
package struct IdentityRules {
    package struct Grant: Sendable {
        package let identity: ServiceIdentity
        /// Of the service whose name the task bears.
        package let serviceID: ObjectID
        package let serviceName: String
        /// For the certificate, sorted.
        package let dnsNames: [String]
        package let taskID: ObjectID
        package let audience: String?
    }

    private let store: ObjectStore

    package init(_ store: ObjectStore) { self.store = store }

    /// A task that is draining or stopping still needs its identity.
    package func grant(forTask id: ObjectID, on node: ObjectID) throws(SwarmError) -> Grant {
        guard let task = store.tasks[id], task.nodeID == node, task.options.containerIdentity else {
            throw Self.refusal("this node has no such task with container.identity")
        }
        guard task.status.state <= .running, task.isAbandoned != true, let own = store.services[task.serviceID ?? ""]
        else { throw Self.refusal("the task has ended, or has been replaced or removed") }
        guard let chain = lineage(of: own), let named = chain.last else {
            throw Self.refusal("the service whose name it would bear is not in its stack any more")
        }
        guard task.quarantine == nil, store.tasks[task.partnerID ?? ""]?.quarantine == nil,
            chain.allSatisfy({ $0.quarantine == nil })
        else { throw Self.refusal("the task is quarantined") }
        let identity: ServiceIdentity = ServiceIdentity(named.spec)
        if let problem = identity.problem { throw Self.refusal(problem) }
        if let twin = twin(of: named), twin.createdAt <= named.createdAt { throw Self.collision(named, twin) }
        // A one-off command cannot give itself the short name of a service that has no identity.
        let bearer: Service? =
            own.spec.isOneOff ? chain.first { !$0.spec.isOneOff && $0.spec.options.containerIdentity } : own
        let short: [String] = bearer.map(ShortNameCheck(store).hasShortName) == true ? [identity.service] : []
        return Grant(
            identity: identity, serviceID: named.id, serviceName: named.spec.name,
            dnsNames: Set(short + [named.spec.name]).sorted(), taskID: id,
            audience: task.options.identityAudience)
    }

    /// Refuses a change by which two services would share a name that is in use.
    func check(_ service: Service) throws(SwarmError) {
        let isWanted: Bool = service.spec.options.containerIdentity
        if let old = store.services[service.id]?.spec, ServiceIdentity(old) == ServiceIdentity(service.spec),
            old.options.containerIdentity || !isWanted
        {
            return
        }
        let named: Service = isWanted && service.spec.isSidecar ? store.partner(of: service.spec) ?? service : service
        guard let twin = twin(of: named) else { return }
        let bearers: [Service] = [service, twin] + store.sidecars(of: named) + store.sidecars(of: twin)
        if bearers.contains(where: { $0.spec.options.containerIdentity }) { throw Self.collision(named, twin) }
    }

    /// The service, the one that it is a one-off command of, and then a sidecar's partner.
    private func lineage(of own: Service) -> [Service]? {
        var chain: [Service] = [own]
        if own.spec.isOneOff {
            // A later service of that name is not the one that the command was started for.
            guard let parent = own.spec.options.runOf.flatMap(store.services.named), parent.createdAt <= own.createdAt
            else { return nil }
            chain.append(parent)
        }
        if let sidecar = chain.last?.spec, sidecar.isSidecar {
            guard let partner = store.partner(of: sidecar) else { return nil }
            chain.append(partner)
        }
        return Set(chain.map { ServiceIdentity($0.spec).stack }).count == 1 ? chain : nil
    }

    /// `api` and `shop_api` have one name if both are labelled with the stack `shop`.
    private func twin(of service: Service) -> Service? {
        let identity: ServiceIdentity = ServiceIdentity(service.spec)
        guard let stack = identity.stack else { return nil }
        return [identity.service, stack + "_" + identity.service].compactMap(store.services.named).first {
            $0.id != service.id && ServiceIdentity($0.spec) == identity
        }
    }

    private static func refusal(_ reason: String) -> SwarmError { SwarmError(.permissionDenied, reason) }

    private static func collision(_ one: Service, _ other: Service) -> SwarmError {
        SwarmError(
            .invalidArgument,
            "services \(one.spec.name) and \(other.spec.name) would share the identity "
                + "\(ServiceIdentity(one.spec).path): create one of them under another name")
    }
}
