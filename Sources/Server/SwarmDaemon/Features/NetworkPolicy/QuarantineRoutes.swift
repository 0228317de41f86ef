import DockerAPI
import EngineHTTP
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// `/swarmd/quarantines`: cuts services and tasks off from their networks, lists them and releases them.
enum QuarantineRoutes {
    private struct Entry: Encodable {
        var id: ObjectID
        /// `service`, `task`, or `egress` for a service of which only that is closed.
        var kind: String
        var name: String
        /// Nil after a release.
        var since: Timestamp?
        var reason: String?
        var warnings: [String]?

        init(_ service: Service, ofEgress: Bool = false) {
            let mark: Quarantine? = (ofEgress ? nil : service.quarantine) ?? service.imposedRules?.egressQuarantine
            (id, kind, name) = (service.id, mark == service.quarantine ? "service" : "egress", service.spec.name)
            (since, reason) = (mark?.since, mark?.reason)
        }

        init(_ task: SwarmTask) {
            (id, kind, name) = (task.id, "task", task.displayName)
            (since, reason) = (task.quarantine?.since, task.quarantine?.reason)
        }

        enum CodingKeys: String, CodingKey {
            case id = "ID", kind = "Kind", name = "Name", since = "Since", reason = "Reason", warnings = "Warnings"
        }
    }

    static func add(to router: inout Router, _ api: NodeAPI) {
        router.on(.GET, "/swarmd/quarantines", access: .viewer, stacks: .filtered) { request in
            let store = try await api.read()
            let visible = Visibility(request.principal, store)
            var entries: [Entry] = []
            store.services.forEach { service in
                guard visible.includes(service) else { return }
                if service.quarantine != nil { entries.append(Entry(service)) }
                if service.imposedRules?.egressQuarantine != nil { entries.append(Entry(service, ofEgress: true)) }
            }
            store.tasks.forEach { task in
                guard task.hasOwnQuarantine, !task.status.state.isTerminal, visible.includes(task) else { return }
                entries.append(Entry(task))
            }
            return try .report(entries.sorted { ($0.name, $0.id, $0.kind) < ($1.name, $1.id, $1.kind) })
        }
        router.on(.POST, "/swarmd/quarantines/{id}", access: .operator, stacks: .filtered) { request in
            try await change(request, api) { .quarantine($0, QuarantineRequest(reason: request.value("reason"))) }
        }
        router.on(.POST, "/swarmd/quarantines/{id}/egress", access: .operator, stacks: .filtered) { request in
            let payload = QuarantineRequest(reason: request.value("reason"), isEgressOnly: true)
            return try await change(request, api) { .quarantine($0, payload) }
        }
        router.on(.DELETE, "/swarmd/quarantines/{id}", access: .operator, stacks: .filtered) { request in
            try await change(request, api) { .release($0) }
        }
    }

    /// Responds when the nodes have changed their rules, and names those that have not.
    private static func change(
        _ request: Request, _ api: NodeAPI, _ make: (ObjectID) -> LeaderCommand
    ) async throws -> Response {
        let before: ObjectStore = try await api.read()
        var entry = try find(request.capture("id"), in: before, for: request.principal)
        // The quarantine of a sidecar is its partner's.
        if let spec = before.services[entry.id]?.spec, let partner = before.partner(of: spec) { entry = Entry(partner) }
        if let id = before.tasks[entry.id]?.partnerID, let partner = before.tasks[id] { entry = Entry(partner) }
        let wasQuarantined = entry.since != nil
        try await api.perform(make(entry.id), as: request.principal)
        // The change is stored, so losing the leader now must not look like a failure.
        let store = if let current = try? await api.read() { current } else { await api.snapshot() }
        let task = store.tasks[entry.id]
        entry = task.map { Entry($0) } ?? store.services[entry.id].map { Entry($0) } ?? entry
        let tasks = task.map { [$0] } ?? store.tasks(ofService: entry.id)
        entry.warnings = await QuarantineConfirmation.missingNodes(for: tasks, in: store, api.node.nodeCalls).map {
            "node \($0) has not confirmed the change. It takes effect there when that node reaches a manager; "
                + "check with `swarmctl doctor --cluster`"
        }
        if entry.since == nil {
            if request.head.method == .DELETE, !wasQuarantined {
                entry.warnings = ["\(entry.kind) \(entry.name) is not quarantined, so nothing was released"]
            }
            entry.warnings? += tasks.filter { $0.hasOwnQuarantine && !$0.status.state.isTerminal }.map {
                "task \($0.displayName) has a quarantine of its own, and stays cut off until you release it"
            }
        }
        return try .report(entry)
    }

    /// Whole names and identifiers come before prefixes. A name such as `web.1` means the task that has not ended.
    private static func find(_ name: String, in store: ObjectStore, for caller: Principal) throws(SwarmError) -> Entry {
        let visible = Visibility(caller, store)
        if let service = store.services[name] ?? store.services.named(name), visible.includes(service) {
            return Entry(service)
        }
        var (exact, prefixed): ([Entry], [Entry]) = ([], [])
        store.services.forEach { if $0.id.hasPrefix(name), visible.includes($0) { prefixed.append(Entry($0)) } }
        store.tasks.forEach { task in
            let container = task.status.containerStatus?.containerID ?? ""
            let isLive = !task.status.state.isTerminal
            if task.id == name || isLive && (task.displayName == name || task.containerName == name) {
                if visible.includes(task) { exact.append(Entry(task)) }
            } else if isLive, task.id.hasPrefix(name) || container.hasPrefix(name), visible.includes(task) {
                prefixed.append(Entry(task))
            }
        }
        // A short mistyped name must not cut off an object whose identifier happens to begin with it.
        let matches = exact.isEmpty && name.utf8.count >= minimumPrefixLength ? prefixed : exact
        guard let match = matches.first else { throw SwarmError(.notFound, "service or task \(name) not found") }
        guard matches.count == 1 else {
            throw SwarmError(.invalidArgument, "\(name) is ambiguous (\(matches.count) matches found): use a task ID")
        }
        return match
    }

    private static let minimumPrefixLength = 6
}
