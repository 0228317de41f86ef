import Dispatching
import Execution
import LoadBalancer
import Monitoring
import Overlay
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Tracing

extension PeerField where Value == [TaskTrace] {
    /// The traces of the tasks in an assignment update.
    static let taskTraces = PeerField("traces")
}

/// Continues the traces of API requests through this node's commits, tasks and balancers. It exists only if tracing
/// is on.
@NodeLoop
final class NodeTracer {
    private let tracer: OTLPTracer
    private let clock: any NodeClock
    private unowned let driver: NodeDriver
    private var commits = CommitTracker()
    private var tasks = TracedTasks()
    private var balancers = BalancerTracker()

    init?(_ context: NodeContext, _ driver: NodeDriver) {
        guard let tracer = context.tracer else { return nil }
        (self.tracer, clock, self.driver) = (tracer, context.clock, driver)
    }

    /// Returns nil unless the event is a traced request.
    func span(forWrite event: inout NodeEvent) -> WriteSpan? {
        WriteSpan(&event, tracer: tracer, isLeader: driver.isLeader)
    }

    /// Reads a step's commits before its other effects are performed, which may send or start the new tasks.
    func willPerform(_ effects: [NodeEffect]) {
        let now = clock.timestamp()
        tasks.removeExpired(at: now)
        for case .committed(let commit) in effects {
            let spans = commits.apply(commit, store: driver.store, at: now, tasks: &tasks)
            guard !spans.isEmpty, driver.isLeader else { continue }
            for span in spans { tracer.record(span) }
        }
    }

    // MARK: Between nodes

    /// Adds the traces of its tasks to an assignment update.
    func annotate(_ message: PeerMessage) -> PeerMessage {
        guard let update = Self.update(in: message) else { return message }
        let traces = tasks.traces(for: update.delta)
        return traces.isEmpty ? message : (try? message.setting(.taskTraces, to: traces)) ?? message
    }

    /// The transport accepts assignment updates only from managers.
    func receive(_ event: NodeEvent) {
        guard case .peer(let message, _) = event, Self.update(in: message) != nil,
            let traces = try? message.fields.value(of: .taskTraces)
        else { return }
        let now = clock.timestamp()
        for trace in traces { tasks.add(trace, at: now) }
    }

    private static func update(in message: PeerMessage) -> AssignmentUpdate? {
        switch message.withoutFields {
        case .toAgent(.update(let update)), .relayToAgent(.update(let update), _): update
        default: nil
        }
    }

    // MARK: The node's work

    /// Returns nil if the operation is not part of a trace.
    func span(for operation: TaskOperation, of task: ObjectID) -> TaskSpan? {
        guard let name = TaskSpan.name(of: operation),
            let parent = tasks.parent(of: task, isStopping: operation == .stopContainer),
            let assigned = driver.machine?.session.assignment?.tasks.first(where: { $0.id == task })
        else { return nil }
        return TaskSpan(tracer: tracer, name: name, parent: parent, task: assigned)
    }

    /// Call the result when the networking is applied, with the published ports that failed.
    func willApply(_ networking: DesiredNetworking) -> @NodeLoop ([PublishedPort.Key: String]) -> Void {
        let services = driver.machine?.session.assignment?.services ?? []
        let updates = balancers.updates(to: networking, services: services, tasks: &tasks)
        return { [tracer, clock, start = clock.timestamp()] failures in
            let end = clock.timestamp()
            for update in updates {
                tracer.record(update.span(id: .random(in: 1...UInt64.max), from: start, to: end, failures: failures))
            }
        }
    }
}
