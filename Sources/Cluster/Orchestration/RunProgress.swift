import Jobs
import Store
import SwarmModel

/// What the tasks of one run have achieved, and which slots need another.
struct RunProgress {
    /// Of a job's finished runs. The newest of them keeps all of its tasks.
    static let maximumKeptTasks = 1000
    static let maximumKeptPreempted: Int = 20
    /// Tasks of one slot whose node went down before it had accepted them, and that cost no retry.
    private static let maximumUnaccepted = 5

    /// Nil while the run goes on.
    private(set) var end: (state: JobRun.State, reason: String?)?
    private(set) var live: [SwarmTask] = []
    /// Including the tasks on lost nodes.
    private(set) var failed: [SwarmTask] = []
    /// The slots to fill now, each with the failed attempt that its task follows.
    private(set) var vacancies: [(key: SlotKey, failure: SwarmTask?)] = []

    init(_ job: ScheduledJob, wanted: [SlotKey], tasks: [SwarmTask], nodes: Table<Node>) {
        let spec = job.service.spec
        // These were replaced before they started, or preempted, and cost no attempt.
        let tasks = tasks.filter { $0.desiredState != .remove && !($0.isPreempted && $0.isStopped) }
        let slots = Slot.group(tasks, isGlobal: spec.isGlobal)
        for task in tasks where task.status.state != .complete {
            let isOver = task.isStopped || !task.isCurrent && !task.isPreempted || Self.isLost(task, nodes: nodes)
            if isOver { failed.append(task) } else { live.append(task) }
        }
        // A global job's task that has not reached its node waits for no node that has stopped taking tasks.
        if spec.isGlobal {
            let open = Set(wanted)
            func isStranded(_ task: SwarmTask) -> Bool {
                task.status.state < .assigned && !open.contains(SlotKey(task, isGlobal: true))
            }
            failed += live.filter(isStranded)
            live.removeAll(where: isStranded)
        }
        let busy = Set(live.map { SlotKey($0, isGlobal: spec.isGlobal) })
        let retries = job.retries
        for key in wanted where !busy.contains(key) {
            let history = slots[key]?.tasks ?? []
            guard !history.contains(where: { $0.status.state == .complete }) else { continue }
            let attempts = history.filter { $0.status.state != .assigned }
            guard attempts.count <= retries, history.count - attempts.count <= Self.maximumUnaccepted else {
                end = (.failed, Self.reason(history, nodes: nodes))
                return
            }
            vacancies.append((key, attempts.last))
        }
        if vacancies.isEmpty, live.isEmpty {
            let hasNoNode = spec.isGlobal && !tasks.contains { $0.status.state == .complete }
            end = hasNoNode ? (.failed, "no active node meets the job's constraints") : (.succeeded, nil)
        }
        guard !spec.isGlobal else { return }
        vacancies = Array(vacancies.prefix(max(0, Int(clamping: spec.maxConcurrent) - live.count)))
    }

    /// Whether nothing will be heard of the task for now. A draining node lets a job's tasks finish.
    static func isLost(_ task: SwarmTask, nodes: Table<Node>) -> Bool {
        guard !task.isStopped, let node = task.nodeID else { return false }
        return task.isAbandoned == true || nodes[node].map { $0.hasLost(task) } ?? true
    }

    private static func reason(_ history: [SwarmTask], nodes: Table<Node>) -> String {
        guard let last = history.last else { return "" }
        let error = last.status.err.map { Redaction.error($0, of: [last.spec]) }
        var cause = isLost(last, nodes: nodes) ? "its node went down" : error ?? last.status.state.name
        // Such an error quotes the check's output, which viewers and webhooks must not get.
        if last.status.reason == .unhealthy { cause = "its health check failed" }
        return history.count > 1 ? "\(cause), in the last of \(history.count) attempts" : cause
    }
}
