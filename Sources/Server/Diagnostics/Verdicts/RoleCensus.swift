import Store
import SwarmCore
import SwarmModel

/// The running tasks of a service that have a `primary.*` probe.
struct RoleCensus {
    /// New tasks get this long to elect a primary.
    private static let electionTime: Duration = .seconds(30)

    /// By slot.
    let members: [SwarmTask]
    private let store: ObjectStore
    /// Tasks of an earlier version have no probe, and all get traffic.
    private let hasOtherTasks: Bool

    init?(of service: Service, in store: ObjectStore) {
        guard service.spec.options.hasPrimaryProbe else { return nil }
        let running: [SwarmTask] = store.tasks(ofService: service.id).filter {
            $0.isWanted && !$0.hasEnded && $0.status.state >= .starting
        }
        members = running.filter { $0.role != nil }.sorted { ($0.slot ?? 0, $0.id) < ($1.slot ?? 0, $1.id) }
        (self.store, hasOtherTasks) = (store, running.contains { $0.role == nil && $0.isServing })
    }

    var primary: SwarmTask? { members.first { $0.role == .primary } }
    var rivals: [SwarmTask] { members.filter { $0.role == .rival } }

    /// Whether the service has had the time to elect a primary, and has none that the leader hears.
    func lacksPrimary(of service: Service, at now: Timestamp) -> Bool {
        guard service.spec.isGlobal || service.spec.replicas > 0, !hasOtherTasks else { return false }
        guard !members.isEmpty else { return service.createdAt + Self.electionTime <= now }
        return [.down, .unknown].contains(verdict(at: now)?.state)
    }

    /// Nil if the roles are in order.
    func verdict(at now: Timestamp) -> ServiceVerdict? {
        guard let primary else {
            guard !hasOtherTasks, !members.isEmpty else { return nil }
            let isNew: Bool = members.allSatisfy { ($0.runningSince ?? now) + Self.electionTime > now }
            return ServiceVerdict(
                isNew ? .starting : .down, .noPrimary, "no task is the primary, so clients are refused")
        }
        guard store.nodes[primary.nodeID ?? ""]?.status.state == "ready" else {
            return ServiceVerdict(.unknown, .nodeSilent, "the node of its primary does not respond")
        }
        guard rivals.isEmpty else {
            return ServiceVerdict(.degraded, .severalPrimaries, "several tasks claim to be the primary")
        }
        // The warning itself comes from the container, so only `explain` shows it, to those who may read it.
        return primary.status.roleReport?.warning == nil
            ? nil : ServiceVerdict(.degraded, .primaryWarns, "its primary reports a problem")
    }
}
