import HashTreeCollections
import SwarmModel

/// Records changes of what new and pending tasks can wait for.
struct WaitIndex: Sendable {
    /// The services with such tasks. Each write of the service or of any of its tasks is a change.
    private(set) var services: ChangeSet = ChangeSet()
    /// Replaced at each write of a node, and of a sidecar service, whose volumes count as its partner's.
    private(set) var surroundings: ChangeSet.Mark?
    private var counts: TreeDictionary<ObjectID, Int> = [:]

    mutating func replace(_ old: SwarmTask?, with new: SwarmTask?) {
        if let old { note(old, sign: -1) }
        if let new { note(new, sign: 1) }
        guard let service = (new ?? old)?.serviceID else { return }
        if counts[service] == nil { services.remove(service) } else { services.insert(service) }
    }

    mutating func noteWrite(of service: Service) {
        if counts[service.id] != nil { services.insert(service.id) }
        if service.spec.isSidecar { noteWrite(inSurroundings: service.id) }
    }

    mutating func noteWrite(inSurroundings id: ObjectID) { surroundings = ChangeSet.Mark(id) }

    private mutating func note(_ task: SwarmTask, sign: Int) {
        guard task.status.state == .new || task.status.state == .pending, let service = task.serviceID else { return }
        counts.add(sign, to: service)
    }
}
