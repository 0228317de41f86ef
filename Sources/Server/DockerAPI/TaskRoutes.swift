import EngineHTTP
import LogGathering
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel
import SwarmNode

extension EngineRoutes {
    func addTasks(_ router: inout Router) {
        router.on(.GET, "/tasks", access: .viewer, stacks: .filtered, mayBlock: false) { try await listTasks($0) }
        router.on(.GET, "/tasks/{id}", access: .viewer, stacks: .filtered, mayBlock: false) { request in
            var (text, writer) = (JSONBytes(), TaskWriter(redacts: !request.principal.seesValues))
            let task = try await findTask(request)
            try writer.write(WaitingForm.of(task, in: try await managed()) ?? task, to: &text)
            return .json(bytes: text.bytes)
        }
        router.on(.GET, "/tasks/{id}/logs", access: .logs, stacks: .filtered) { request in
            let task = try await findTask(request)
            return try logs(of: .task(task.id), task.spec, request)
        }
    }

    private func findTask(_ request: Request) async throws(SwarmError) -> SwarmTask {
        try await visible(to: request).task(request.capture("id"))
    }

    private func listTasks(_ request: Request) async throws -> Response {
        let filters = try request.filters(TaskFilter.known)
        let store = try await managed()
        let ownID = filters["node"]?.contains("self") == true ? await node.localState().nodeID : ""
        let filter = try TaskFilter(filters, Visibility(request.principal, store), ownID: ownID)
        let listed = ListedTasks(
            store: store, isForProgress: filters["_up-to-date"]?.contains("true") == true,
            writer: TaskWriter(redacts: !request.principal.seesValues))
        return try ListAnswer.response(filter.matches(in: store), listed)
    }
}

private struct ListedTasks: ListedObjects {
    let store: ObjectStore
    let isForProgress: Bool
    var writer: TaskWriter

    mutating func write(_ id: ObjectID, to json: OrderedJSON) throws {
        var outcome = Result<Void, any Error>.success(())
        store.tasks.visit(id) { [store] task in
            if let shown = WaitingForm.of(task, in: store) ?? (isForProgress ? ProgressForm.of(task, in: store) : nil) {
                outcome = Result { try writer.write(shown, to: &json.text) }
            } else {
                outcome = Result { try writer.write(task, to: &json.text) }
            }
        }
        try outcome.get()
    }
}

/// Which tasks a client asks for; looked up once, as there may be thousands to look at.
struct TaskFilter {
    static let known: Set<String> = [
        "id", "name", "label", "service", "node", "desired-state", "_up-to-date", "runtime",
    ]

    private let services: Set<ObjectID>?
    private let nodes: Set<ObjectID>?
    private let desiredStates: [String]?
    private let ids: [String]
    private let names: [String]
    private let labels: [String]
    private let wantsAttachments: Bool
    /// What services and nodes are like now, when only tasks that are up to date are asked for.
    private let present: ObjectStore?
    /// Nil if the caller sees all tasks.
    private let limit: Visibility?

    /// - Parameter ownID: the node that `self` means.
    init(_ filters: [String: [String]], _ visible: Visibility, ownID: ObjectID) throws(SwarmError) {
        let store = visible.store
        limit = visible.principal.isLimited ? visible : nil
        services = try filters["service"].map { (wanted) throws(SwarmError) in
            Set(
                try wanted.map { (argument) throws(SwarmError) in
                    try visible.service(argument).id
                })
        }
        nodes = try filters["node"].map { (wanted) throws(SwarmError) in
            Set(
                try wanted.map { (argument) throws(SwarmError) in
                    let argument = argument == "self" ? ownID : argument
                    return try Lookup.node(argument, in: store.nodes).id
                })
        }
        desiredStates = try QueryFilters.words("desired-state", in: filters, among: TaskState.allCases.map(\.name))
        (ids, names, labels) = (filters["id"] ?? [], filters["name"] ?? [], filters["label"] ?? [])
        // Standalone containers' addresses are shown only to those who ask for them.
        wantsAttachments = filters["runtime"]?.contains("attachment") == true
        present = filters["_up-to-date"]?.contains("true") == true ? store : nil
    }

    /// The tasks' identifiers in their order; only the tasks of the services or nodes that are asked for are looked at.
    func matches(in store: ObjectStore) -> [ObjectID] {
        var matches: [ObjectID] = []
        func look(_ task: SwarmTask) { if accepts(task) { matches.append(task.id) } }
        if let services {
            for service in services { store.forEachTask(ofService: service, look) }
        } else if let nodes {
            for node in nodes { store.forEachTask(onNode: node, look) }
        } else {
            store.tasks.forEach(look)
        }
        return matches.sorted()
    }

    private func accepts(_ task: SwarmTask) -> Bool {
        guard !task.isAttachment || wantsAttachments else { return false }
        if limit?.includes(task) == false { return false }
        if let nodes, !nodes.contains(task.nodeID ?? "") { return false }
        if let desiredStates {
            // `running` includes the tasks that wait for their start, and `shutdown` those that are being removed.
            let state: TaskState = task.desiredState
            let group: TaskState = state <= .running ? .running : min(state, .shutdown)
            guard desiredStates.contains(state.name) || desiredStates.contains(group.name) else { return false }
        }
        if let present, !isCurrent(task, present) { return false }
        return Lookup.hasPrefix(task.id, ids) && (names.isEmpty || Lookup.hasPrefix(task.displayName, names))
            && Lookup.matches(task.serviceLabels, labels)
    }

    /// As an update sees it.
    private func isCurrent(_ task: SwarmTask, _ store: ObjectStore) -> Bool {
        guard let service = task.serviceID.flatMap({ store.services[$0] }) else { return true }
        return task.isUpToDate(with: service, on: store.nodes[task.nodeID ?? ""])
    }
}
