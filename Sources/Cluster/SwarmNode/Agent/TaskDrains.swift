package import Execution
import SwarmCore
import SwarmModel

/// The work that a drain needs from the daemon. Answers come back as ``NodeEvent/drain(task:_:)``.
package enum DrainEffect: Sendable, Equatable {
    /// `namespace` is the path of the task's network namespace; nil for a task on the host's network.
    /// `countsRecentClients` is set if clients may address the task directly. Those that have just been served may
    /// connect again, because a proxy can be late in refreshing its list of tasks.
    case countConnections(containerID: String, namespace: String?, countsRecentClients: Bool)
    case runPreStop(containerID: String, command: String, timeout: Duration)
    /// For logs and metrics; it needs no answer.
    case finished(TaskDrain.Summary)
}

/// The drains in progress on this node.
struct TaskDrains: Sendable {
    /// The work for the daemon, and the events for the tasks' machines.
    struct Outcome {
        var effects: [AgentEffect] = []
        var events: [AgentEvent] = []
    }

    private var drains: [ObjectID: TaskDrain] = [:]
    /// Drains that must advance before their deadline.
    private var touched: Set<ObjectID> = []
    /// No drain has an earlier deadline.
    private(set) var nextDeadline: Instant?

    func isDue(at now: Instant) -> Bool { !touched.isEmpty || nextDeadline.map { $0 <= now } == true }

    mutating func begin(_ task: ObjectID, at now: Instant) {
        drains[task] = TaskDrain(at: now)
        touched.insert(task)
    }

    mutating func receive(_ event: TaskDrain.Event, of task: ObjectID) {
        drains[task]?.receive(event)
        touched.insert(task)
    }

    /// The new assignment may hold the leader's result.
    mutating func assignmentChanged() {
        for (id, drain) in drains where drain.isWaitingForRoutes { touched.insert(id) }
    }

    /// A node that is leaving the swarm does not wait for connections.
    mutating func advance(_ agent: AgentMachine, isLeaving: Bool, at now: Instant) -> Outcome {
        if let deadline = nextDeadline, deadline <= now {
            for (id, drain) in drains where drain.deadline <= now { touched.insert(id) }
            nextDeadline = drains.values.lazy.map(\.deadline).filter { $0 > now }.min()
        }
        var outcome: Outcome = Outcome()
        for id in touched.sorted() { advance(id, agent, isLeaving: isLeaving, at: now, &outcome) }
        touched = []
        if drains.isEmpty { nextDeadline = nil }
        return outcome
    }

    private mutating func advance(
        _ id: ObjectID, _ agent: AgentMachine, isLeaving: Bool, at now: Instant, _ outcome: inout Outcome
    ) {
        guard var drain = drains.removeValue(forKey: id), let machine = agent.machines[id], machine.isDraining,
            let task = agent.tasks[id]
        else { return }
        // The replacement of an abandoned task runs already.
        guard task.isAbandoned != true, machine.status.message != TaskDrain.stoppingMessage else {
            return outcome.events.append(.task(id, .withdrawn))
        }
        // A sidecar that stops by itself drains its partner. One that stops with its partner has nothing to wait for.
        var (owner, ownerMachine): (SwarmTask, TaskMachine) = (task, machine)
        var settings: DrainSettings = DrainSettings(task)
        if let partner = task.partnerID.flatMap({ agent.tasks[$0] }), let other = agent.machines[partner.id],
            partner.needsSidecar(task.serviceID), task.desiredState != .remove, other.isProbed || other.isDraining
        {
            (owner, ownerMachine) = (partner, other)
            settings.minimum = task.options.drainMin ?? DrainSettings(partner).minimum
            settings.timeout = task.options.drainTimeout ?? DrainSettings(partner).timeout
        } else if task.partnerID != nil {
            (settings.minimum, settings.timeout) = (.zero, .zero)
        }
        let hasServed: Bool = max(ownerMachine.status.state, owner.status.state) == .running
        let mode: String? = agent.networkMode(task)
        if !hasServed || isLeaving { settings.minimum = .zero }
        if mode == "none" || isLeaving { settings.timeout = .zero }
        if isLeaving { (settings.preStop, settings.preStopTimeout) = (nil, .zero) }
        var routes: TaskDrain.Routes = .removed
        if hasServed, owner.isUnrouted != true, !owner.sharedNetworks.isEmpty, agent.isKnownElsewhere(owner.id) {
            routes = isLeaving ? .unconfirmable : .pending
        }
        let containerID: String = machine.containerID
        for operation in drain.advance(settings, routes: routes, at: now) {
            switch operation {
            case .countConnections:
                let namespace: String? =
                    mode == "host" ? nil : agent.facts.namespaceDirectory + "/" + ownerMachine.containerID
                let count: DrainEffect = .countConnections(
                    containerID: containerID, namespace: namespace, countsRecentClients: settings.minimum > .zero)
                outcome.effects.append(.drain(task: id, count))
            case .runPreStop(let command, let timeout):
                outcome.effects.append(
                    .drain(task: id, .runPreStop(containerID: containerID, command: command, timeout: timeout)))
            case .report(let message): outcome.events.append(.task(id, .draining(message)))
            case .finish(let summary):
                outcome.effects.append(.drain(task: id, .finished(summary)))
                return outcome.events.append(.task(id, .withdrawn))
            }
        }
        drains[id] = drain
        nextDeadline = min(nextDeadline ?? drain.deadline, drain.deadline)
    }
}
