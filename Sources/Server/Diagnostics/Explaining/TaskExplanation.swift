import Orchestration
import Reports
import Store
import SwarmCore
import SwarmModel

/// Explains a task: what it waits for, why it or the task before it ended, and why it is on its node.
struct TaskExplanation {
    private let task: SwarmTask
    private let context: ExplainContext
    private let history: ServiceSurvey.SlotHistory?
    private let updates: [ExplainFinding]

    init(_ task: SwarmTask, _ context: ExplainContext) {
        (self.task, self.context) = (task, context)
        guard let service = context.store.services[task.serviceID ?? ""] else {
            (history, updates) = (nil, [])
            return
        }
        let survey = ServiceSurvey(of: service, in: context.store, at: context.now)
        history = survey.slot(of: task)
        let involved = survey.canaries + (survey.update?.waiting ?? [])
        let holdsUpdate = involved.contains { $0.id == task.id }
        updates = holdsUpdate ? UpdateFindings(service: service, survey: survey, context: context).findings : []
    }

    private var slot: [SwarmTask] { history?.tasks ?? [task] }
    private var earlier: [SwarmTask] { Array(slot.prefix { $0.id != task.id }) }

    var explanation: Explanation {
        var findings = WaitFindings(context: context).findings([SlottedTask(task: task, slot: slot)])
        if let service = context.store.services[task.serviceID ?? ""], !task.hasEnded {
            let ids: Set<ObjectID?> = [task.id, task.isReplacing ? task.replacement?.predecessor : nil]
            findings += StopFindings(service: service, context: context).findings { ids.contains($0.id) }
        }
        findings += ReachFindings(context: context).ports(of: [task])
        findings += PathFindings(context: context).findings(of: [task])
        findings += task.hasEnded || !task.isWanted ? ownEnd : predecessorsEnd
        findings += updates + [PlacementFindings(context: context).finding(of: task)].compactMap(\.self)
        if let service = context.store.services[task.serviceID ?? ""], let slot = task.slot, !task.hasEnded {
            findings += VolumeFindings(context: context).findings(of: service, slots: [slot], template: task.spec)
        }
        return Explanation(kind: .task, id: task.id, name: context.name(task), summary: summary, findings: findings)
    }

    private var summary: String {
        let place = task.nodeID.map { " on \(context.nodeName($0))" } ?? ""
        // The status of a waiting task is dated whenever its error changes.
        let since = task.status.state < .assigned ? task.createdAt : task.status.timestamp
        let age = Wording.duration(context.now - since)
        let state = "\(task.status.state.name)\(place) " + (task.hasEnded ? "\(age) ago" : "for \(age)")
        return task.isCanary == true ? "canary, \(state)" : state
    }

    private var ownEnd: [ExplainFinding] {
        let restarts = RestartFindings(context: context)
        let successor = slot.drop { $0.id != task.id }.dropFirst().first
        let ending = TaskEnding(of: task, successor: successor, context)
        var finding = restarts.finding(
            ending, [task], latest: SlottedTask(task: task, slot: slot), isProblem: ending.isFailure)
        if let successor {
            let place = successor.nodeID.map { " on \(context.nodeName($0))" } ?? ""
            finding.details.append(
                "It was replaced by \(successor.id), which is \(successor.status.state.name)\(place).")
        }
        guard successor == nil, let history else { return [finding] }
        return [finding] + restarts.finished([history])
    }

    /// An earlier task that is still meant to run is about to be replaced, and has no end to explain.
    private var predecessorsEnd: [ExplainFinding] {
        let ended = earlier.filter { $0.hasEnded || !$0.isWanted }
        guard let previous = ended.last else { return [] }
        let restarts = RestartFindings(context: context)
        let ending = TaskEnding(of: previous, successor: task, context)
        var finding = restarts.finding(
            ending, [previous], latest: SlottedTask(task: previous, slot: slot),
            isProblem: restarts.isOngoing(previous, in: slot))
        finding.message = "the previous task \(ending.verbs.singular)"
        let older = Array(zip(ended, ended.dropFirst()).reversed())
        finding.details += context.lines(older) { task, successor in
            let verb = TaskEnding(of: task, successor: successor, context).verbs.singular
            let place = task.nodeID.map { " on \(context.nodeName($0))" } ?? ""
            return "Before that, \(task.id)\(place) \(verb), \(context.ago(task.status.timestamp))."
        }
        return [finding]
    }
}
