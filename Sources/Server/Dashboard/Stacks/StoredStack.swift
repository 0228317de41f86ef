import APITypes
import Compose
import Diagnostics
import DockerAPI
import EngineHTTP
import FoundationEssentials
import Store
import SwarmCore
import SwarmModel

/// What the store has of one stack.
struct StoredStack {
    let name: String
    /// Only the objects with the stack's label.
    private(set) var state: StackState = StackState()

    init(name: String) { self.name = name }

    /// Empty if there is no such stack.
    init(_ name: String, in store: ObjectStore) {
        self = Self.all(in: store) { $0 == name }[name] ?? StoredStack(name: name)
    }

    static func all(in store: ObjectStore, where isWanted: (String) -> Bool) -> [String: StoredStack] {
        var stacks: [String: StoredStack] = [:]
        func add(_ labels: [String: String]?, _ change: (inout StackState) -> Void) {
            guard let name = labels?[StackLabel.namespace], isWanted(name) else { return }
            change(&stacks[name, default: StoredStack(name: name)].state)
        }
        for item in store.services.sorted where !item.spec.isOneOff {
            add(item.spec.labels) { $0.services.append(item) }
        }
        for item in store.networks.sorted { add(item.spec.labels) { $0.networks.append(item) } }
        for item in store.secrets.sorted { add(item.spec.labels) { $0.secrets.append(item) } }
        for item in store.configs.sorted { add(item.spec.labels) { $0.configs.append(item) } }
        return stacks
    }

    private var revisions: [Config] { RevisionConfig.all(of: name, in: state) }
    private var base: JSONValue { .string(RevisionConfig.base(of: name, in: state)) }

    private func list(_ names: [String]) -> JSONValue { .array(names.sorted().map(JSONValue.string)) }

    /// `networks` are those of the whole swarm, since services join external ones.
    func summary(networks: [Network]) -> JSONValue {
        var live: StackState = state
        live.networks = networks
        var specs: StackSpecs? = Self.decode(Revision.self, revisions.last?.spec.data)?.specs
        specs?.keepProtections(of: state.services, after: nil, isRevision: true)
        let changes: [StackPlan.Change] = specs.map { StackPlan($0, over: live).changes } ?? []
        var summary: JSONValue = ["Name": .string(name), "Services": .integer(Int64(state.services.count))]
        summary["Drift"] = list(changes.filter { $0.kind == .service && $0.action != .keep }.map(\.name))
        if let newest = revisions.last { summary["Revision"] = describe(newest) }
        return summary
    }

    func details(in store: ObjectStore, at now: Timestamp) -> JSONValue {
        var details: JSONValue = summary(networks: store.networks.sorted)
        let history: OutcomeHistory = outcomes(in: store, at: now)
        details["Base"] = base
        details["Revisions"] = .array(
            revisions.reversed().map { revision in
                var row: JSONValue = describe(revision)
                let outcome: RevisionOutcome = history[RevisionConfig.number(revision) ?? 0]
                row["Outcome"] = .string(outcome.name)
                if let reason = outcome.reason { row["Error"] = .string(reason) }
                return row
            })
        details["Networks"] = list(state.networks.map(\.spec.name))
        details["Secrets"] = list(state.secrets.filter { $0.spec.labels?[StackLabel.source] == nil }.map(\.spec.name))
        details["Configs"] = list(state.configs.filter { RevisionConfig.number($0) == nil }.map(\.spec.name))
        return details
    }

    private func outcomes(in store: ObjectStore, at now: Timestamp) -> OutcomeHistory {
        var history: OutcomeHistory = OutcomeHistory(revisions)
        guard history.isOpen, let config = revisions.last, let newest = Self.decode(Revision.self, config.spec.data)
        else { return history }
        var verdicts: ServiceJudge = ServiceJudge(store, at: now)
        var (services, tasks, current): ([Service], [SwarmTask], Set<ObjectID>) = ([], [], [])
        for var service in state.services {
            let (own, verdict): ([SwarmTask], ServiceVerdict) = (
                store.tasks(ofService: service.id), verdicts.verdict(of: service)
            )
            current.formUnion(own.filter { $0.isUpToDate(with: service, on: store.nodes[$0.nodeID ?? ""]) }.map(\.id))
            service.serviceStatus = store.status(of: service)
            service.serviceStatus?.verdict = verdict
            services.append(service)
            tasks += own
        }
        let progress: [String: ServiceProgress] = ServiceProgress.all(
            services, tasks: tasks, current: current, nodes: store.nodes.sorted)
        let judge = OutcomeJudge(services: services, progress: progress, networks: store.networks.sorted, now: now)
        history.note(judge.outcome(of: newest, deployedAt: config.createdAt))
        return history
    }

    /// Of all revisions that have one.
    var sources: [StoredSource] { revisions.compactMap { Self.decode(StoredSource.self, secret(of: $0)?.spec.data) } }

    func revision(_ number: String) throws(SwarmError) -> Revision {
        guard let config = revisions.first(where: { RevisionConfig.number($0) == Int(number) }),
            let revision = Self.decode(Revision.self, config.spec.data)
        else {
            throw SwarmError(.notFound, "stack \(name) has no revision \(number.debugDescription): see its history")
        }
        return revision
    }

    /// Of the newest revision that has one.
    var source: (content: StoredSource, revision: Config)? {
        for revision in revisions.reversed() {
            if let content = Self.decode(StoredSource.self, secret(of: revision)?.spec.data) {
                return (content, revision)
            }
        }
        return nil
    }

    /// The source without the values of its variables and secrets.
    var editableSource: JSONValue {
        let found: (content: StoredSource, revision: Config)? = source
        let content: StoredSource = found?.content ?? StoredSource()
        let files: [JSONMember] = Set(content.hiddenFiles).union(content.files.keys).sorted().map {
            JSONMember($0, content.hiddenFiles.contains($0) ? .null : .string(content.files[$0] ?? ""))
        }
        var document: JSONValue = [
            "Base": base, "IsOutdated": .bool(found != nil && found?.revision.id != revisions.last?.id),
            "Files": .object(files),
            "Variables": .object(content.variables.keys.sorted().map { JSONMember($0, .null) }),
            "Build": .bool(content.build), "Prune": .bool(content.prune),
        ]
        if let number = found.flatMap({ RevisionConfig.number($0.revision) }) {
            document["Revision"] = .integer(Int64(number))
        }
        return document
    }

    private func secret(of revision: Config) -> Secret? {
        let name: String? = revision.spec.labels?[StackLabel.source]
        return state.secrets.first { $0.spec.name == name && $0.spec.labels?[StackLabel.source] != nil }
    }

    private func describe(_ revision: Config) -> JSONValue {
        let labels: [String: String] = revision.spec.labels ?? [:]
        return [
            "Number": .integer(Int64(RevisionConfig.number(revision) ?? 0)),
            "CreatedAt": .string(revision.createdAt.description), "Author": .string(labels[StackLabel.author] ?? ""),
            "Origin": .string(labels[StackLabel.origin] ?? ""), "HasSource": .bool(secret(of: revision) != nil),
        ]
    }

    private static func decode<Content: Decodable>(_ type: Content.Type, _ base64: String?) -> Content? {
        guard let data = base64.flatMap({ Data(base64Encoded: $0) }), JSONWeight.isDecodable(data) else { return nil }
        return try? JSONDecoder().decode(type, from: data)
    }
}
