import Store
import SwarmCore
package import SwarmModel

/// A task that needs addresses and replaces an earlier task of its slot. It has priority over all other requests.
struct Replacement {
    let taskID: ObjectID
    let createdAt: Timestamp
    /// The slot's latest task that had its addresses.
    let predecessorID: ObjectID
    let networkIDs: Set<ObjectID>

    /// The replacements among the new tasks, by default all that the store has, oldest first.
    static func all(in store: ObjectStore, among ids: [ObjectID]? = nil) -> [Replacement] {
        var replacements: [Replacement] = []
        for id in ids ?? store.newTaskIDs {
            guard let task = store.tasks[id], task.desiredState <= .complete,
                let predecessor = predecessor(of: task, in: store), let service = store.services[task.serviceID ?? ""]
            else { continue }
            let ingress = service.hasIngressPorts ? [store.lookups.catalog.ingressID].compactMap(\.self) : []
            let networks = (task.spec.networks ?? service.spec.networks ?? []).compactMap(\.target)
            replacements.append(
                Replacement(
                    taskID: id, createdAt: task.createdAt, predecessorID: predecessor,
                    networkIDs: Set(ingress + networks)))
        }
        return replacements.sorted { ($0.createdAt, $0.taskID) < ($1.createdAt, $1.taskID) }
    }

    private static func predecessor(of task: SwarmTask, in store: ObjectStore) -> ObjectID? {
        store.lookups.placement.tasks(inSlotOf: task).compactMap { store.tasks[$0] }
            .filter { $0.wasAllocated && $0.desiredState != .remove }
            .max { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }?.id
    }
}

extension SwarmTask {
    /// Whether the task has or had the addresses that it needs. A task without networks needs none.
    package var wasAllocated: Bool {
        networksAttachments != nil || runningSince != nil || status.state > .new && !status.state.isTerminal
    }

    func address(on network: ObjectID) -> IPv4Address? {
        networksAttachments?.first { $0.network.id == network }?.addresses?.first?.address
    }
}

extension Service {
    package var hasIngressPorts: Bool { spec.endpointSpec?.ports?.contains { !$0.isHostMode } == true }

    func needsVirtualIP(on network: Network) -> Bool { spec.isVirtualIP && network.spec.isOverlay }

    var networksWithVirtualIP: Set<ObjectID> { Set((endpoint.virtualIPs ?? []).compactMap(\.networkID)) }
}
