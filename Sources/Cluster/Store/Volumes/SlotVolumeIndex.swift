import HashTreeCollections
package import SwarmModel

/// Finds the names of the volumes that belong to a slot. See ``SlotMount``.
package struct SlotVolumeIndex: Sendable {
    private var bySlot = MultiIndex()
    private var byService = MultiIndex()
    /// It has only the copies of named volumes.
    private var byServiceName = MultiIndex()
    /// It counts the unnamed volumes of each service.
    private var unnamedCounts: TreeDictionary<ObjectID, Int> = [:]
    private var releasedNames: TreeSet<String> = []

    /// The IDs of the services with unnamed volumes are in no order, and some may have been removed.
    package var owners: some Sequence<ObjectID> { unnamedCounts.keys }
    package var released: [String] { releasedNames.sorted() }

    package func has(_ service: ObjectID) -> Bool { !byService.unordered(service).isEmpty }
    package func names(of service: ObjectID) -> [String] { Array(byService[service]) }
    package func copies(ofServiceNamed name: String) -> [String] { Array(byServiceName[name.lowercased()]) }

    /// `place` is the slot's number, or the node's ID for a global service.
    func names(of service: ObjectID, at place: String) -> [String] { Array(bySlot["\(service)/\(place)"]) }

    mutating func insert(_ record: TrackedVolume) {
        guard let slot = record.slot else { return }
        guard !slot.isReleased else { return _ = releasedNames.insert(record.name) }
        bySlot.insert(record.name, under: Self.key(of: slot, on: record.node))
        byService.insert(record.name, under: slot.serviceID)
        guard slot.namedVolume == nil else {
            return byServiceName.insert(record.name, under: slot.serviceName.lowercased())
        }
        unnamedCounts[slot.serviceID, default: 0] += 1
    }

    mutating func remove(_ record: TrackedVolume) {
        guard let slot = record.slot else { return }
        guard !slot.isReleased else { return _ = releasedNames.remove(record.name) }
        bySlot.remove(record.name, under: Self.key(of: slot, on: record.node))
        byService.remove(record.name, under: slot.serviceID)
        guard slot.namedVolume == nil else {
            return byServiceName.remove(record.name, under: slot.serviceName.lowercased())
        }
        unnamedCounts[slot.serviceID] = unnamedCounts[slot.serviceID].flatMap { $0 > 1 ? $0 - 1 : nil }
    }

    private static func key(of slot: SlotMount, on node: ObjectID?) -> String {
        "\(slot.serviceID)/\(slot.slot == SlotMount.onEachNode ? node ?? "-" : String(slot.slot))"
    }
}

extension ObjectStore {
    /// The slot's own volumes that a task with this spec gets, by name. A global service has the node for a slot.
    package func slotVolumes(of service: Service, slot: Int?, on node: ObjectID? = nil, in template: TaskSpec? = nil)
        -> [TrackedVolume]
    {
        guard volumes.slots.has(service.id), let place = slot.map(String.init) ?? node else { return [] }
        let container: ContainerSpec? = (template ?? service.spec.taskTemplate).containerSpec
        return volumes.slots.names(of: service.id, at: place).compactMap { volumes[$0] }.filter { record in
            guard let name = record.slot?.namedVolume else { return record.slot?.isMounted(in: container) == true }
            return volumeMounts(of: service, in: template).contains { $0.sidecar == nil && $0.matches(name) }
        }
    }

    /// A global service's task has its unnamed volumes where it runs anyway.
    package func claims(ofGlobal task: SwarmTask) -> [VolumeClaim] {
        guard task.slot == nil, let id = task.serviceID, volumes.slots.has(id), let service = services[id] else {
            return []
        }
        return slotVolumes(of: service, slot: nil, on: task.nodeID, in: task.spec).map(\.claim)
    }
}

extension TrackedVolume {
    /// A cache's canary could not start beside the stable task on the same files, so it gets a new unnamed volume.
    package func isFor(_ task: SwarmTask) -> Bool { task.isCanary != true || slot == nil || database?.isCache != true }
}
