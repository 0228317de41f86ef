import Orchestration
import Scheduling
import Store
import SwarmModel

/// What a task that has not ended is waiting for.
enum TaskWait: Hashable {
    case allocation
    case address(error: String)
    case node([Requirement])
    case volume(VolumeWait)
    case oldService(text: String, remedy: String)
    /// Another server has its database's files, and is not about to stop. The text is nil if its node has said it.
    case database(text: String?)
    case restartDelay, predecessor, preparation, start, healthCheck, readiness, unhealthy, routing
    case replacement, handover, storage, stop, quarantine, silentNode, downNode, sidecar, partner, singleWriter
    /// The task runs, and has yet to listen where the other tasks do.
    case ownPorts
    /// The task still serves.
    case failingCheck

    /// Returns nil for a task that has ended, or that serves well and is meant to.
    init?(_ task: SwarmTask, slot: [SwarmTask], _ context: ExplainContext) {
        let (status, nodeState) = (task.status, context.store.nodes[task.nodeID ?? ""]?.status.state)
        guard !task.hasEnded, task.isWanted || status.state >= .assigned else { return nil }
        // The old service may also hold the room or the port that the task lacks.
        if let wait = VolumeWriters(context.store).oldService(awaitedBy: task) {
            self = .oldService(text: wait.text, remedy: wait.remedy)
        } else if status.state < .pending {
            self = status.err.map { .address(error: $0) } ?? .allocation
        } else if status.state < .assigned {
            self = task.volumeWait.map(Self.volume) ?? .node(context.requirements(of: task))
        } else if nodeState != "ready" {
            self = nodeState == "down" || nodeState == nil ? .downNode : .silentNode
        } else if !task.isWanted {
            self = .stop
        } else if task.volumeWait == .arriving {
            self = .volume(.arriving)
        } else if task.quarantine != nil, status.state >= .starting {
            self = .quarantine
        } else if task.desiredState == .ready, let start = task.startAfter, start > context.now {
            self = .restartDelay
        } else if let wait = Self.forDatabase(task, in: context.store) {
            self = wait
        } else if task.desiredState == .ready, let wait = StopWait(of: task, among: slot, in: context.store) {
            self = wait.singleWriter == nil ? .predecessor : .singleWriter
        } else if let wait = Self.onItsNode(task) {
            self = wait
        } else {
            return nil
        }
    }

    private static func forDatabase(_ task: SwarmTask, in store: ObjectStore) -> TaskWait? {
        if task.desiredState == .ready, let wait = DatabaseWait(of: task, in: store) {
            guard let text = wait.text(for: task) else { return .preparation }
            return wait.needsUser(for: task) ? .database(text: text) : nil
        }
        guard task.status.awaitsStorage, !task.isSingleWriter, let use = store.databases[task.id] else { return nil }
        let isFreeing: Bool = store.databaseTasks(overlapping: use.places, withLocal: true).contains { other in
            other.nodeID == task.nodeID && !other.isWanted
        }
        return isFreeing ? nil : .database(text: nil)
    }

    private static func onItsNode(_ task: SwarmTask) -> TaskWait? {
        if task.status.reason == .awaitsSidecar { return .sidecar }
        if task.status.reason == .stoppingSidecars { return .stop }
        if task.partnerID != nil, task.status.state == .ready, !task.isStandby, task.status.err == nil {
            return .partner
        }
        if task.status.state < .ready { return .preparation }
        if task.status.awaitsStorage { return .storage }
        if task.status.state == .ready { return task.isStandby ? .handover : .start }
        if task.status.isWithdrawn { return .unhealthy }
        if task.status.isNotReady == true || task.status.reason == .notReady { return .readiness }
        if task.status.state == .starting { return .healthCheck }
        if task.evictionDeadline != nil { return .replacement }
        if task.status.ownPorts?.missing.isEmpty == false || task.lackedListener != nil { return .ownPorts }
        if task.awaitsRouting == true { return .routing }
        return task.status.failingCheck == nil ? nil : .failingCheck
    }

    /// What follows the name of one task, and of several.
    var verbs: (singular: String, plural: String) {
        func waits(_ rest: String) -> (String, String) { ("waits \(rest)", "wait \(rest)") }
        func `is`(_ rest: String) -> (String, String) { ("is \(rest)", "are \(rest)") }
        return switch self {
        case .allocation: waits("for the leader's next plan")
        case .address: waits("for an IP address")
        case .node: `is`("pending")
        case .volume(.dataLost): waits("for data that is out of reach")
        case .volume(.needsMove): waits("for data that has to move")
        case .volume(.temporary): waits("for a volume")
        case .volume(.arriving): waits("for data to arrive")
        case .oldService(let text, _): waits(text)
        case .restartDelay: waits("for the restart delay")
        case .predecessor: waits("for the previous task to stop")
        case .preparation: `is`("being prepared")
        case .start: `is`("about to start")
        case .healthCheck: `is`("starting")
        case .readiness:
            ("fails its readiness probe and gets no traffic", "fail the readiness probe and get no traffic")
        case .ownPorts: ("does not listen yet", "do not listen yet")
        case .failingCheck: ("fails its health check, and still serves", "fail the health check, and still serve")
        case .unhealthy: `is`("unhealthy and being stopped")
        case .routing: waits("to be added to every node's load balancers")
        case .replacement: `is`("serving on a drained node until a replacement is ready")
        case .sidecar: waits("for a sidecar")
        case .partner: ("waits for its partner", "wait for their partners")
        case .handover: `is`("prepared, and the previous task still runs")
        case .storage, .singleWriter: waits("for another writer to stop")
        case .database: waits("for another server of the same database to stop")
        case .stop: `is`("stopping")
        case .quarantine: `is`("quarantined")
        case .silentNode: `is`("on a node that is not responding")
        case .downNode: `is`("on a node that is down")
        }
    }
}
