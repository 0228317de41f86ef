import APITypes
import ContainerdRuntime
import DockerAPI
import EngineHTTP
import FoundationEssentials
import NIOCore
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// `/swarmd/volumes`, `/swarmd/volume-operations` and `/swarmd/volume-settings`.
enum VolumeAPIRoutes {
    private typealias Action = @Sendable (VolumeActions, VolumeRequest) async throws -> VolumeResponse

    private static let maximumBodySize: Int = 64 << 10
    /// Clients poll for progress, and a silent node must not hold back the phase.
    private static let progressTimeout: Duration = .seconds(1)

    static func add(to router: inout Router, _ api: NodeAPI) {
        router.on(.GET, "/swarmd/volumes", access: .viewer, stacks: .filtered) { request in
            try .report(await list(request, api))
        }
        func on(_ verb: String, _ access: AccessLevel = .operator, fields: [String], _ action: @escaping Action) {
            router.on(.POST, "/swarmd/volumes/{name}/\(verb)", access: access, stacks: .filtered) { request in
                guard !isDryRun(request) else { throw SwarmError(.invalidArgument, "\(verb) has no dry run") }
                let body: VolumeRequest = try await body(of: request, fields: fields)
                try checkRights(of: request, body)
                return try .report(await action(actions(request, api), body))
            }
        }
        on("move", fields: ["Node"]) { try await $0.move($1) }
        on("backup", .deployer, fields: ["Target", "Mode", "Command", "Staging"]) { try await $0.backup($1) }
        on("restore", .deployer, fields: ["Target", "Snapshot", "Copy", "Node", "As", "Swarm"]) {
            try await $0.restore($1)
        }
        on("verify", .deployer, fields: ["Target", "Snapshot", "Swarm", "Node", "Command", "Timeout"]) {
            try await SnapshotActions($0).verify($1)
        }
        on("pin", .deployer, fields: ["Target", "Snapshot"]) { try await SnapshotActions($0).pin($1) }
        on("unpin", fields: ["Target", "Snapshot"]) { try await SnapshotActions($0).unpin($1) }
        on("forget", fields: ["Target", "Snapshot"]) { try await SnapshotActions($0).forget($1) }
        router.on(.POST, "/swarmd/volumes/{name}/confirm-retention", access: .operator, stacks: .filtered) { request in
            _ = try await body(of: request, fields: []) as VolumeRequest
            return try .report(
                await SnapshotActions(actions(request, api)).confirmRetention(isDryRun: isDryRun(request)))
        }
        router.on(.POST, "/swarmd/volume-stacks/{name}/restore", access: .deployer, stacks: .filtered) { request in
            let body: VolumeRequest = try await body(of: request, fields: ["Target", "Swarm", "Node", "At"])
            try checkRights(of: request, body)
            let restore = StackRestore(
                api: api, scope: VolumeScope(request.principal, try await api.read()), stack: request.capture("name"))
            return try .report(await restore.run(body, isDryRun: isDryRun(request)))
        }
        on("start-empty", fields: ["Node"]) { try await $0.startEmpty($1) }
        on("adopt", fields: ["Node"]) { try await $0.adopt($1) }
        router.on(.POST, "/swarmd/volumes/{name}/expect", access: .operator) { request in
            _ = try await body(of: request, fields: []) as VolumeRequest
            return try .report(await actions(request, api).expect())
        }
        on("cancel", fields: []) { try await $0.cancel($1) }
        router.on(.DELETE, "/swarmd/volumes/{name}/copies/{id}", access: .operator, stacks: .filtered) { request in
            let stack: String? = try await actions(request, api).discard(request.capture("id"))
            let labels: [String: String] = stack.map { [StackLabel.namespace: $0] } ?? [:]
            RequestNotes.note("volume", name: request.capture("name"), labels: labels)
            return try .report(VolumeResponse())
        }
        router.on(.GET, "/swarmd/volume-operations/{id}", access: .viewer, stacks: .filtered) { request in
            try .report(await operation(request.capture("id"), VolumeScope(request.principal, api.read()), api))
        }
        router.on(.GET, "/swarmd/volume-settings", access: .viewer, stacks: .shared) { _ in
            try .report(VolumeSettingsBody(onLoss: await api.read().cluster?.lossPolicy ?? .wait))
        }
        router.on(.POST, "/swarmd/volume-settings", access: .admin) { request in
            let text: String =
                (try await body(of: request, fields: ["OnLoss"]) as [String: String?])["OnLoss"]
                .flatMap(\.self) ?? ""
            guard let policy = VolumeLossPolicy(rawValue: text), VolumeLossPolicy.defaults.contains(policy) else {
                throw SwarmError(.invalidArgument, "invalid OnLoss \(text.debugDescription): use wait or start-empty")
            }
            try await api.perform(.volume(.setLossPolicy(policy)), as: request.principal)
            return try .report(VolumeSettingsBody(onLoss: policy))
        }
    }

    /// A deployer looks after the data of its services. It runs no command in a task, and places no data.
    private static func checkRights(of request: Request, _ body: VolumeRequest) throws(APIError) {
        let choices: KeyValuePairs<String, String?> = [
            "command": body.command, "node": body.node, "new name": body.newName, "swarm": body.swarm,
        ]
        for (choice, value) in choices where value != nil {
            try request.require(.operator, to: "choose a \(choice) for a volume's data")
        }
    }

    private static func isDryRun(_ request: Request) -> Bool { request.value("dry-run") != nil }

    /// Nodes make paths from it.
    static func check(name: String) throws(SwarmError) {
        guard !TrackedVolume.isValidName(name) else { return }
        throw SwarmError(
            .invalidArgument,
            "invalid volume name \(String(name.prefix(300)).debugDescription): use at most 255 letters, digits, "
                + "_, . and -, and begin with a letter or a digit")
    }

    /// With `quick`, only the nodes that work on an operation are asked, and nothing is measured or judged.
    private static func list(_ request: Request, _ api: NodeAPI) async throws(SwarmError) -> VolumeStatusList {
        let name: String? = request.value("name")
        if let name { try check(name: name) }
        let scope = VolumeScope(request.principal, try await api.read())
        var answers = NodeInventories()
        let isQuick: Bool = ["1", "true"].contains(request.value("quick"))
        if isQuick {
            answers = await progress(of: scope.store.volumes.activeOperations, scope, api)
        } else {
            answers = await NodeInventories.ask(
                scope.liveNodes, for: name.map { [$0] }, measures: true, api.node.nodeCalls)
        }
        let list: VolumeStatusList = VolumeStatusJoin(scope, answers).list(name: name, withMounts: !isQuick)
        guard let name, list.volumes.isEmpty else { return list }
        var error: SwarmError = VolumeScope.notFound(name)
        if !answers.silent.isEmpty { error.message += ", but \(scope.describe(answers.silent)) did not respond" }
        throw error
    }

    private static func operation(
        _ id: ObjectID, _ scope: VolumeScope, _ api: NodeAPI
    ) async throws(SwarmError) -> VolumeOperationStatus {
        guard let operation = scope.store.volumes.operation(id: id),
            let status = VolumeStatusJoin(scope, await progress(of: [operation], scope, api)).status(of: operation)
        else { throw SwarmError(.notFound, "volume operation \(id) not found") }
        return status
    }

    private static func progress(
        of operations: [VolumeOperation], _ scope: VolumeScope, _ api: NodeAPI
    ) async -> NodeInventories {
        let nodes: Set<ObjectID> = Set(operations.filter { $0.isActive && scope.includes($0) }.map(\.node))
        return await NodeInventories.ask(
            nodes.filter { !scope.store.isNodeDown($0) }.sorted(), for: [], timeout: progressTimeout,
            api.node.nodeCalls)
    }

    private static func actions(_ request: Request, _ api: NodeAPI) async throws(SwarmError) -> VolumeActions {
        let (name, store): (String, ObjectStore) = (request.capture("name"), try await api.read())
        try check(name: name)
        return VolumeActions(api: api, scope: VolumeScope(request.principal, store), name: name)
    }

    /// Refuses unknown and empty fields: a restore whose `As` was ignored would replace the volume's data.
    private static func body<Body: Decodable>(of request: Request, fields: [String]) async throws -> Body {
        let buffer: ByteBuffer = try await request.body.collect(upTo: maximumBodySize)
        let data: Data = buffer.readableBytes > 0 ? Data(buffer.readableBytesView) : Data("{}".utf8)
        guard let given = try? JSONDecoder().decode([String: String?].self, from: data) else {
            throw SwarmError(.invalidArgument, "the body must be a JSON object whose values are strings")
        }
        for (key, value) in given.sorted(by: { $0.key < $1.key }) {
            guard fields.contains(key) else {
                let remedy: String = fields.isEmpty ? "send none" : "use " + fields.joined(separator: ", ")
                throw SwarmError(.invalidArgument, "unknown field \(key.debugDescription): \(remedy)")
            }
            guard value != "" else { throw SwarmError(.invalidArgument, "\(key) is empty: set it, or leave it out") }
        }
        return try JSONDecoder().decode(Body.self, from: data)
    }
}
