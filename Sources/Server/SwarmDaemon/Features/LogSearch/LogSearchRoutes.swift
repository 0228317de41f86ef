import DockerAPI
import EngineHTTP
import LogGathering
import NIOHTTP1
import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// The logs of a service, a task or a stack, with those of removed tasks.
///
/// Docker's routes leave removed tasks out, because its client fails on a line whose task it cannot inspect.
struct LogSearchRoutes: Sendable {
    private static let removedTasksMax = 10_000
    private static let timeout = Duration.seconds(3)
    private static let totalTimeout = Duration.seconds(10)
    /// Gives a daemon time to restart.
    private static let retryDelay = Duration.seconds(1)

    let api: NodeAPI
    let calls: NodeCalls

    func add(to router: inout Router) {
        router.on(.GET, "/swarmd/services/{id}/logs", access: .logs, stacks: .filtered) {
            try await respond(to: $0, .service, name: $0.capture("id"))
        }
        router.on(.GET, "/swarmd/tasks/{id}/logs", access: .logs, stacks: .filtered) {
            try await respond(to: $0, .task, name: $0.capture("id"))
        }
        router.on(.GET, "/swarmd/stacks/{name}/logs", access: .logs, stacks: .filtered) {
            try await respond(to: $0, .stack, name: $0.capture("name"))
        }
    }

    private func respond(to request: Request, _ kind: LogSelection.Kind, name: String) async throws -> Response {
        let store = try await api.read()
        let response = try TaskLogResponse(request, api)
        let selection = try LogSelection(
            kind, name, includesRemoved: response.includesRemoved, Visibility(request.principal, store))
        let needsList = selection.filter != StoredLogFilter() && (selection.scope == nil || response.options.tail != 0)
        let (logs, silent) = needsList ? await list(selection, store) : ([], [])
        var gaps: [String] = []
        if !silent.isEmpty {
            let names = silent.map(store.logName).sorted().joined(separator: ", ")
            gaps.append("no answer from \(names): any logs of removed tasks there are missing")
        }
        guard selection.scope != nil || !logs.isEmpty else {
            let problem = kind == .stack ? "nothing found in stack: \(name)" : "no such task or service: \(name)"
            throw SwarmError(.notFound, ([problem] + gaps).joined(separator: "; "))
        }
        let removed = selection.removed(among: logs, response.options)
        if removed.count > Self.removedTasksMax {
            gaps.append("only the newest \(Self.removedTasksMax) removed tasks are read: use --since and --until")
        }
        let places = removed.prefix(Self.removedTasksMax).map {
            LogPlace(
                task: $0.task, service: $0.service, name: $0.taskName, node: $0.node,
                nodeName: store.logName(ofNode: $0.node), container: $0.container, isEnded: true)
        }
        let ownID = await api.localState().nodeID
        let warnings = gaps.map { GatheredLine(.warning($0, at: api.now()), task: "", service: "", node: ownID) }
        let names = Dictionary(places.map { ($0.task, $0.name) } + [("", "swarmd")]) { first, _ in first }
        return response.stream(names: names) { options, deliver in
            try await deliver(warnings)
            try await api.node.logs.gather(selection.scope, options, removed: places, to: deliver)
        }
    }

    /// Asks every node, because nothing in the store says where removed tasks ran.
    private func list(_ selection: LogSelection, _ store: ObjectStore) async -> ([StoredLog], silent: [ObjectID]) {
        func ask(_ nodes: [ObjectID]) async -> [ObjectID: Result<[StoredLog], SwarmError>] {
            await calls.callAll(
                LogSearchFeature.list, on: nodes, timeout: Self.timeout, totalTimeout: Self.totalTimeout
            ) { _ in selection.filter }
        }
        var results = await ask(store.nodes.ids.filter { !store.isNodeDown($0) })
        let unavailable = results.filter {
            if case .failure(let error) = $1 { error.code == .unavailable } else { false }
        }
        if !unavailable.isEmpty {
            try? await Task.sleep(for: Self.retryDelay)
            results.merge(await ask(Array(unavailable.keys))) { $1 }
        }
        var (logs, silent) = ([StoredLog](), [ObjectID]())
        for node in store.nodes.ids {
            switch results[node] {
            case .success(let found): logs += found.filter { Self.isValid($0, from: node) && selection.includes($0) }
            default: silent.append(node)
            }
        }
        return (logs, silent)
    }

    /// A log with another node's ID is from a former swarm. The other IDs go into each line's details unescaped.
    private static func isValid(_ log: StoredLog, from node: ObjectID) -> Bool {
        log.node == node && !log.task.isEmpty
            && (log.task + log.service).allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber) }
    }
}
