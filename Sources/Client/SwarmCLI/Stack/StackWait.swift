import Compose
import SwarmCore
import SwarmModel

/// The services that a deployment is waiting for, from successive polls.
struct StackWait {
    /// A service stays a subject for this long after it looked done, because a crashing task runs for a moment.
    private static let memory: Duration = .seconds(6)

    private let services: [StackService]
    private let awaitsAll: Bool
    private var lastOpen: [String: Instant] = [:]
    private(set) var subjects: [WaitSubject] = []
    /// Why the rollout cannot finish, if the last poll alone shows that.
    private(set) var deadEnd: String?

    init(_ services: [StackService], awaitsAll: Bool) { (self.services, self.awaitsAll) = (services, awaitsAll) }

    /// `seen` has the services by their names in the swarm.
    mutating func observe(_ seen: [String: ServiceProgress], _ rollout: StackRollout, at now: Instant) {
        let needs: [StackService.Dependency] = services.filter { rollout.stage($0.key) == .waiting }
            .flatMap(\.dependencies).filter { $0.condition != .started }
        let awaitsTurn: Bool = rollout.waiting.contains { $0.reason == StackRollout.turn }
        (subjects, deadEnd) = ([], nil)
        for service in services where rollout.stage(service.key) == .rolling || rollout.stage(service.key) == .settled {
            let name: String = service.spec.name
            let own: [StackService.Dependency] = needs.filter { $0.service == service.key }
            let isRequired: Bool = awaitsAll || !own.isEmpty || awaitsTurn && rollout.isOpen(service.key)
            guard let progress = seen[name] else {
                if isRequired { deadEnd = "service \(name) was removed" }
                continue
            }
            if isRequired, let message = progress.canary, progress.updateReason == .canaryQuarantined {
                deadEnd = "service \(name): \(message.printable)"
            }
            let mustComplete: Bool = own.contains { $0.condition == .completed }
            if mustComplete ? !progress.isCompleted : !progress.isInPlace { lastOpen[name] = now }
            if let time = lastOpen[name], now - time <= Self.memory {
                subjects.append(.service(name, isRequired: isRequired))
            }
        }
    }
}
