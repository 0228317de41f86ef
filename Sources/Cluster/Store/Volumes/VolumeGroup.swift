package import SwarmModel

/// Volumes that must be on one node, because tasks share them, and the slots that use them.
package struct VolumeGroup {
    package struct Member {
        package let service: Service
        package let slot: Int
        /// The slot's tasks that are meant to run and have not ended, in the order of their IDs.
        package let tasks: [SwarmTask]
    }

    /// By name.
    package private(set) var volumes: [TrackedVolume] = []
    package private(set) var members: [Member] = []

    package var tasks: [SwarmTask] { members.flatMap(\.tasks) }
    /// The members that need room on the group's node.
    package var activeMembers: [Member] { members.filter { !$0.tasks.isEmpty } }

    /// Makes the group of a task whose volumes have no records yet.
    package init(of task: SwarmTask, in service: Service) {
        members = [Member(service: service, slot: task.slot ?? 1, tasks: [task])]
    }

    package init(of names: [String], in store: ObjectStore) {
        var (queue, seen): ([String], Set<String>) = (names, [])
        var (seenUsers, seenSlots): (Set<[String]>, Set<[String]>) = ([], [])
        while let name = queue.popLast() {
            guard seen.insert(name).inserted, let volume = store.volumes[name] else { continue }
            volumes.append(volume)
            for user in store.followers(ofVolume: name) {
                guard seenUsers.insert([user.service, user.slot.map(String.init) ?? ""]).inserted,
                    let service = store.services[user.service]
                else { continue }
                var tasks: [SwarmTask] = []
                store.forEachTask(ofService: service.id) { task in
                    guard task.desiredState <= .complete, !task.status.state.isTerminal else { return }
                    if user.slot == nil || task.slot == user.slot { tasks.append(task) }
                }
                tasks.sort { $0.id < $1.id }
                let bySlot: [Int: [SwarmTask]] = Dictionary(grouping: tasks) { $0.slot ?? 1 }
                for slot in tasks.isEmpty ? [user.slot ?? 1] : bySlot.keys.sorted()
                where seenSlots.insert([service.id, String(slot)]).inserted {
                    members.append(Member(service: service, slot: slot, tasks: bySlot[slot] ?? []))
                    queue += store.trackedVolumes(of: service, slot: slot)
                }
            }
        }
        volumes.sort { $0.name < $1.name }
    }
}

extension ObjectStore {
    /// Whether the volume's tasks must run on its node: it has data, or a task there may be about to write some.
    package func isBinding(_ volume: TrackedVolume) -> Bool {
        guard let node = volume.node else { return false }
        return volume.hasData
            || VolumeWriters(self).isClaimed(volume.name, on: node) { nodes[node]?.cannotStop($0) == false }
    }
}

extension ObjectStore {
    /// The services that still name the volume, and have had a task on its data.
    package func servicesUsingData(of volume: TrackedVolume) -> [Service] {
        volume.services.compactMap(services.named)
            .filter { volume.services.contains($0.spec.name) && follows($0, volume: volume.name) }
            .sorted { $0.id < $1.id }
    }

    /// Whether the service uses another node's volume of that name. That ends once it can run on the tracked data, and
    /// has none of its own in use.
    package func isSeparate(_ service: Service, from volume: TrackedVolume) -> Bool {
        guard volume.separateServices.contains(service.spec.name) else { return false }
        guard let owner = nodes[volume.node ?? ""], owner.satisfies(service.spec.taskTemplate.placement) else {
            return true
        }
        let slot: Int? = volumes.slot(using: volume.name, in: service.id)
        let all: [SwarmTask] = tasks(ofService: service.id).filter { slot == nil || $0.slot == slot }
        let live: [SwarmTask] = all.filter { !$0.status.state.isTerminal }
        var places: [ObjectID?] = (live.isEmpty ? all : live).map { $0.nodeID ?? $0.volumeNode }
        places.append(service.placementState?.slotNodes?[String(slot ?? 1)])
        if all.isEmpty { places.append(service.placementState?.volumeNodes?[String(slot ?? 1)]) }
        return places.contains { $0 ?? owner.id != owner.id }
    }

    /// The nodes that were found with data under the volume's name, and on which the service may run.
    package func candidates(for volume: TrackedVolume, suiting service: Service) -> [Node] {
        (volume.candidateNodes ?? []).compactMap { nodes[$0] }
            .filter { $0.satisfies(service.spec.taskTemplate.placement) }
    }

    /// Whether a service that has never used the data has constraints that no node of its users can meet.
    package func isKeptApart(_ service: Service, from volume: TrackedVolume) -> Bool {
        guard !volume.services.contains(service.spec.name),
            nodes[volume.node ?? ""]?.satisfies(service.spec.taskTemplate.placement) != true
        else { return false }
        let users: [Service] = servicesUsingData(of: volume)
        guard !users.isEmpty else { return false }
        let own: [Node] = nodes.sorted.filter { $0.satisfies(service.spec.taskTemplate.placement) }
        return !own.isEmpty
            && !own.contains { node in users.allSatisfy { node.satisfies($0.spec.taskTemplate.placement) } }
    }
}
