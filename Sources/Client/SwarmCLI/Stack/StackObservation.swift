import Compose
import SwarmClient
import SwarmCore
import SwarmModel

/// Looks at all services of a stack at once, or at one service.
enum StackObservation {
    /// How far each service is, by its name in the swarm. `before` has the services as the command found them.
    static func read(_ stack: String, after before: [String: Service] = [:], _ client: EngineClient) async throws
        -> [String: ServiceProgress]
    {
        let label = [StackVerbs.label(stack)]
        return try await read(label, tasks: label, before, client).progress
    }

    static func read(service id: ObjectID, name: String, after before: [String: Service], _ client: EngineClient)
        async throws -> (progress: ServiceProgress, nodes: [Node])
    {
        do {
            let seen = try await read([(key: "id", value: id)], tasks: [(key: "service", value: id)], before, client)
            if let progress = seen.progress.values.first { return (progress, seen.nodes) }
        } catch let error as SwarmError where error.code == .notFound {}
        throw CommandFailure("service \(name) was removed")
    }

    private static func read(
        _ filters: [(key: String, value: String)], tasks: [(key: String, value: String)], _ before: [String: Service],
        _ client: EngineClient
    ) async throws -> (progress: [String: ServiceProgress], nodes: [Node]) {
        // Services first: tasks that are read later are never older than the spec that they are held against.
        let services = try await client.services(filters: filters, status: true).map {
            $0.withoutUpdate(endedIn: before[$0.spec.name])
        }
        async let all = client.tasks(filters: tasks)
        // In this list, a task that the swarm still waits for is starting, and says why.
        async let upToDate = client.tasks(filters: tasks + [(key: "_up-to-date", value: "true")])
        let nodes = try await client.nodes()
        let current = try await upToDate
        let ids = Set(current.map(\.id))
        let known = try await current + all.filter { !ids.contains($0.id) }
        return (ServiceProgress.all(services, tasks: known, current: ids, nodes: nodes), nodes)
    }

    /// The tasks of a stack that have not ended.
    static func live(_ stack: String, _ client: EngineClient) async throws(SwarmError) -> [SwarmTask] {
        try await client.tasks(filters: [StackVerbs.label(stack)])
            .filter { !$0.status.state.isTerminal }
    }
}

/// The clock of all waits.
enum StackClock {
    static var now: Instant { Instant(nanoseconds: WallClock.monotonicNanoseconds) }
}
