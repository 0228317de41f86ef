import Reports
import Store
import SwarmCore
import SwarmModel

enum Subject {
    case service(Service)
    case task(SwarmTask)
    case node(Node)
    case stack(String, [Service])

    var kind: Explanation.Kind {
        switch self {
        case .service: .service
        case .task: .task
        case .node: .node
        case .stack: .stack
        }
    }

    var id: ObjectID {
        switch self {
        case .service(let service): service.id
        case .task(let task): task.id
        case .node(let node): node.id
        case .stack(let name, _): name
        }
    }
}

/// Finds an object by its ID, then by its name, then by a prefix of its ID. Other stacks' objects count as absent.
struct SubjectLookup {
    let context: ExplainContext

    func find(_ name: String, kind: Explanation.Kind?) throws(SwarmError) -> Subject {
        for search in [withID, named, stack, withIDPrefix] {
            let matches = search(name).filter { isVisible($0) && (kind == nil || $0.kind == kind) }
            guard matches.count <= 1 else { throw ambiguity(of: name, matches) }
            if let match = matches.first { return match }
        }
        throw SwarmError(.notFound, "\(kind?.rawValue ?? "service, task or node") \(name) not found")
    }

    private func isVisible(_ subject: Subject) -> Bool {
        switch subject {
        case .service(let service): context.audience.seesService(service)
        case .task(let task): !task.isAttachment && context.audience.seesTask(task)
        case .node, .stack: true
        }
    }

    private func withID(_ id: String) -> [Subject] {
        let store = context.store
        let found: [Subject?] = [
            store.services[id].map { .service($0) }, store.tasks[id].map { .task($0) },
            store.nodes[id].map { .node($0) },
        ]
        return found.compactMap(\.self)
    }

    private func named(_ name: String) -> [Subject] {
        var found: [Subject] = []
        if let service = context.store.services.named(name) { found.append(.service(service)) }
        found += tasks(named: name).map { .task($0) }
        let nodes: [Node] = context.store.nodes.sorted.filter { $0.displayName == name || $0.spec.name == name }
        return found + nodes.preferringMembers.map { .node($0) }
    }

    /// Searched after the other names, so that a stack does not make a service of the same name ambiguous.
    private func stack(_ name: String) -> [Subject] {
        var services: [Service] = []
        context.store.services.forEach {
            if $0.spec.labels?[StackLabel.namespace] == name, context.audience.seesService($0) { services.append($0) }
        }
        return services.isEmpty ? [] : [.stack(name, services.sorted { Wording.precedes($0.spec.name, $1.spec.name) })]
    }

    /// `SERVICE.SLOT`, `SERVICE.NODE` or a container's name. A slot stands for its newest task that is meant to run.
    private func tasks(named name: String) -> [SwarmTask] {
        let serviceName = name.prefix { $0 != "." }
        guard serviceName.count < name.count, let service = context.store.services.named(String(serviceName)) else {
            return []
        }
        let matches = context.store.tasks(ofService: service.id).filter {
            $0.displayName == name || $0.containerName == name || context.name($0) == name
        }
        func rank(_ task: SwarmTask) -> (Int, Timestamp, ObjectID) { (task.isWanted ? 1 : 0, task.createdAt, task.id) }
        // Two nodes can have one host name.
        return Dictionary(grouping: matches, by: \.displayName).values.compactMap { $0.max { rank($0) < rank($1) } }
    }

    private func withIDPrefix(_ prefix: String) -> [Subject] {
        guard !prefix.isEmpty else { return [] }
        var found: [Subject] = []
        context.store.services.forEach { if $0.id.hasPrefix(prefix) { found.append(.service($0)) } }
        context.store.tasks.forEach { if $0.id.hasPrefix(prefix) { found.append(.task($0)) } }
        context.store.nodes.forEach { if $0.id.hasPrefix(prefix) { found.append(.node($0)) } }
        return found
    }

    private func ambiguity(of name: String, _ matches: [Subject]) -> SwarmError {
        let kinds = Explanation.Kind.allCases.filter { kind in matches.contains { $0.kind == kind } }
        let listed = matches.map { "\($0.kind.rawValue) \($0.id)" }.sorted()
        let more = listed.count - ExplainContext.listLimit
        let list = listed.prefix(ExplainContext.listLimit).joined(separator: ", ") + (more > 0 ? ", \(more) more" : "")
        let flags = kinds.map { "--type \($0.rawValue)" }.joined(separator: " or ")
        let remedy = kinds.count == matches.count ? "Choose with \(flags), or use an ID" : "Use a full ID"
        return SwarmError(.invalidArgument, "\(name) is ambiguous: it matches \(list). \(remedy)")
    }
}
