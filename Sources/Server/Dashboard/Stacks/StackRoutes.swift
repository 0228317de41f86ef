import Compose
import EngineHTTP
import FoundationEssentials
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel

/// The routes that read stacks.
struct StackRoutes: Sendable {
    let source: any DashboardSource
    let runner: OperationRunner

    func add(to router: inout Router) {
        router.on(.GET, "/swarmd/stacks", access: .viewer, stacks: .filtered) { request in
            let store: ObjectStore = try await source.read()
            let networks: [Network] = store.networks.sorted
            let found: [StoredStack] = stacks(in: store) { request.principal.covers(stack: $0) }
            return try .report(found.map { withOperation($0.summary(networks: networks), $0) })
        }
        router.on(.GET, "/swarmd/stacks/{name}", access: .viewer, stacks: .filtered) { request in
            let store: ObjectStore = try await source.read()
            let stack: StoredStack = try existing(request, store)
            return try .report(withOperation(stack.details(in: store, at: source.now()), stack))
        }
        router.on(.GET, "/swarmd/stacks/{name}/diff", access: .environment, stacks: .filtered) { request in
            let stack: StoredStack = try existing(request, await source.read())
            let plan: StackPlan = try stack.revision(request.value("from") ?? "")
                .plan(to: stack.revision(request.value("to") ?? ""))
            let json: JSONValue = try JSONValue(parsing: Array(JSONEncoder().encode(plan))).sortedByKey
            return try .report(StoredValues(stack.sources).hidden(in: json))
        }
        router.on(.GET, "/swarmd/stacks/{name}/source", access: .environment, stacks: .filtered) { request in
            try .report(StoredStack(request.ownStack(), in: await source.read()).editableSource)
        }
    }

    /// A stack whose first deployment runs or has failed may have no object yet.
    private func stacks(in store: ObjectStore, where isWanted: (String) -> Bool) -> [StoredStack] {
        var all: [String: StoredStack] = StoredStack.all(in: store, where: isWanted)
        let table: OperationTable = runner.table
        for name in table.all.compactMap(\.stack) where all[name] == nil && isWanted(name) {
            if let last = table.lastChange(of: name), last.state != .succeeded { all[name] = StoredStack(name: name) }
        }
        return all.values.sorted { $0.name < $1.name }
    }

    private func existing(_ request: Request, _ store: ObjectStore) throws(SwarmError) -> StoredStack {
        let name: String = request.capture("name")
        guard request.principal.covers(stack: name), let stack = stacks(in: store, where: { $0 == name }).first else {
            throw SwarmError(.notFound, "stack \(name) not found")
        }
        return stack
    }

    private func withOperation(_ document: JSONValue, _ stack: StoredStack) -> JSONValue {
        var document: JSONValue = document
        if let last = runner.table.lastChange(of: stack.name) { document["Operation"] = last.summary }
        return document
    }
}
