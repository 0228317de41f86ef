package import SwarmCore
package import SwarmModel

/// The tasks of one service that came, changed or went. It is sent and saved in place of the service's whole list.
package struct EndpointChanges: Sendable, Equatable, Codable {
    package let serviceID: ObjectID
    package let changed: [TaskEndpoint]
    package let removed: [ObjectID]
    /// After a promotion it changes with each task.
    package let canaryShare: Share?

    /// Nil if the service itself has changed.
    package init?(from old: ServiceEndpoints, to new: ServiceEndpoints) {
        var (before, after): (ServiceEndpoints, ServiceEndpoints) = (old, new)
        (before.endpoints, after.endpoints, before.canaryShare) = ([], [], new.canaryShare)
        guard before == after else { return nil }
        let changes: [KeyedList<TaskEndpoint>.Change] = new.endpoints.changes(since: old.endpoints)
        (serviceID, canaryShare) = (new.id, new.canaryShare)
        (changed, removed) = (changes.compactMap(\.new), changes.filter { $0.new == nil }.map(\.id))
    }

    package var count: Int { changed.count + removed.count }

    func apply(to services: inout KeyedList<ServiceEndpoints>) {
        guard var service = services[id: serviceID] else { return }
        for id in removed { service.endpoints.remove(id: id) }
        for endpoint in changed { service.endpoints.put(endpoint) }
        service.canaryShare = canaryShare
        services.put(service)
    }
}
