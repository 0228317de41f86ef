import Overlay
import Reports
import Scheduling
import Store
import SwarmCore
import SwarmModel

typealias ExplainFinding = Explanation.Finding

/// The snapshot, the time and the caller of one explanation, and the names and lists that depend on them.
final class ExplainContext {
    /// The length of a list, unless the caller asked for all of it.
    static let listLimit = 5
    private static let namesInSentence = 3

    let store: ObjectStore
    let now: Timestamp
    let audience: Explainer.Audience
    let listsAll: Bool
    /// The nodes' measured loads, as far as they are known.
    var loads: [ObjectID: NodeLoad] = [:]
    var refusals: [Refusal] = []
    /// The names of those that were asked, and did not respond.
    var nodesWithoutRefusals: [String] = []
    var blockedPaths: [BlockedPath] = []
    private(set) lazy var nodes = NodeSurvey(of: store, at: now)
    private(set) lazy var volumeFacts = VolumeFacts(store)
    lazy var judge = ServiceJudge(store, at: now)
    private var policies: [ObjectID: (affinities: [Requirement], slotNodes: [Int: ObjectID])] = [:]

    init(store: ObjectStore, now: Timestamp, audience: Explainer.Audience, listsAll: Bool) {
        (self.store, self.now, self.audience, self.listsAll) = (store, now, audience, listsAll)
    }

    /// What the scheduler requires of a pending task's node: by its spec, by affinities, and by its sticky slot.
    func requirements(of task: SwarmTask) -> [Requirement] {
        let own = NodeSurvey.requirements(of: task) + nodes.volumes(ofSlotOf: task)
        guard let service = store.services[task.serviceID ?? ""] else { return own }
        let affinities = affinities(of: service)
        guard let node = task.slot.flatMap({ policies[service.id]?.slotNodes[$0] }) else { return own + affinities }
        return own + affinities.filter { if case .with = $0 { false } else { true } } + [.slotNode(node)]
    }

    func affinities(of service: Service) -> [Requirement] {
        let policy = policies[service.id] ?? (nodes.affinities(of: service), service.slotNodes)
        policies[service.id] = policy
        return policy.affinities
    }

    /// A service that a placement rule names, unless the caller may not see it.
    func serviceName(_ name: String) -> String {
        store.services.named(name).map { audience.seesService($0) ? $0.spec.name : "a service of another stack" }
            ?? name
    }

    func nodeName(_ id: ObjectID?) -> String { store.nodes[id ?? ""]?.displayName ?? id ?? "no node" }

    /// `web.1`, or `agent.node2` for a global service.
    func name(_ task: SwarmTask) -> String {
        guard task.slot == nil, let node = task.nodeID else { return task.displayName }
        return "\(serviceName(of: task)).\(nodeName(node))"
    }

    func label(_ task: SwarmTask) -> String { name(task) + (task.isCanary == true ? " (canary)" : "") }
    func labelWithNode(_ task: SwarmTask) -> String {
        task.nodeID == nil || task.slot == nil ? label(task) : "\(label(task)) on \(nodeName(task.nodeID))"
    }
    func serviceName(of task: SwarmTask) -> String {
        store.services[task.serviceID ?? ""]?.spec.name ?? task.serviceName ?? task.serviceID ?? ""
    }

    /// Begins a sentence with the tasks and the form of the verb that fits their number.
    func sentence(_ tasks: [SwarmTask], _ singular: String, _ plural: String) -> String {
        if tasks.count == 1 { return "task \(label(tasks[0])) \(singular)" }
        let names = tasks.prefix(Self.namesInSentence).map(label).joined(separator: ", ")
        return "\(tasks.count) tasks (\(names)\(tasks.count > Self.namesInSentence ? ", ..." : "")) \(plural)"
    }

    func ago(_ time: Timestamp) -> String { Wording.duration(now - time) + " ago" }
    func left(until time: Timestamp) -> String { Wording.duration(time - now) }

    func first<Element>(_ all: [Element]) -> [Element] { listsAll ? all : Array(all.prefix(Self.listLimit)) }

    /// A line for each of the first elements, and one that counts the rest.
    func lines<Element>(_ all: [Element], _ line: (Element) -> String) -> [String] {
        let shown = first(all).map(line)
        return shown.count == all.count ? shown : shown + ["and \(all.count - shown.count) more"]
    }

    /// A task's error or an update's message, which can quote a health check or a probe.
    func shown(_ text: String, of tasks: [TaskSpec] = []) -> String {
        audience.seesOutput ? text : Redaction.status(text, of: tasks)
    }

    func finding(
        _ severity: ExplainFinding.Severity, _ topic: Topic, _ reason: String, _ message: String,
        tasks: [SwarmTask] = []
    ) -> ExplainFinding {
        var finding = ExplainFinding(severity, topic: topic.rawValue, reason: reason, message)
        finding.taskCount = tasks.count
        finding.tasks = first(tasks).map {
            Explanation.TaskReference(id: $0.id, name: name($0), node: $0.nodeID.map(nodeName), isCanary: $0.isCanary)
        }
        return finding
    }

    /// Names the task whose node is to be asked for output; nil if the task never had a process.
    func output(of task: SwarmTask) -> Explanation.Output? {
        guard let id = task.nodeID, task.status.containerStatus != nil || task.status.state == .starting else {
            return nil
        }
        var output = Explanation.Output(taskID: task.id, task: name(task), nodeID: id, node: nodeName(id))
        if !audience.seesOutput {
            output.note = "Log lines and health output need the right \"logs\" (role deployer)."
        } else if !store.nodes.contains(id) {
            output.note = "No log lines or health output: the task's node has been removed."
        } else if store.nodes[id]?.isDown == true {
            output.note = "No log lines or health output: node \(output.node) is down."
        }
        return output
    }

    /// `swarmctl service update FLAGS SERVICE`, in backticks.
    func update(_ service: String, _ flags: String) -> String {
        "`swarmctl service update \(flags) \(Wording.quoted(service))`"
    }
}

enum Topic: String {
    case runs, volumes, ports, routes
    case scheduling, network, start, health, stop, restart, placement, update, quarantine, node, drain, reservations
}

extension Node {
    var displayName: String { description.hostname.flatMap { $0.isEmpty ? nil : $0 } ?? id }
    var isDown: Bool { status.state == "down" }
}

extension SwarmTask {
    var hasEnded: Bool { status.state.isTerminal }
    /// Whether the manager wants the task to run, now or soon.
    var isWanted: Bool { desiredState <= .complete }
    var isUp: Bool { isWanted && status.state == .running && !status.isWithdrawn }
}
