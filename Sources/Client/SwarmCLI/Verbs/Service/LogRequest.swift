import Ports
import SwarmClient
import SwarmCore

/// What `service logs` and `stack logs` ask of a manager.
struct LogRequest {
    let query: Query
    private let invocation: Invocation

    init(_ invocation: Invocation, wantsDetails: Bool) throws(SwarmError) {
        var query = try LogFlags.query(invocation.flags, now: Timestamp(nanoseconds: WallClock.nanoseconds))
        if wantsDetails { query.append("details", "1") }
        if let text = invocation.flags.text("grep") {
            query.append("grep", try LogSearch(text).text)
        } else if invocation.isOn("ignore-case") {
            throw SwarmError(.invalidArgument, "--ignore-case needs --grep")
        }
        for flag in ["ignore-case", "removed"] where invocation.isOn(flag) { query.append(flag, "1") }
        (self.query, self.invocation) = (query, invocation)
    }

    /// Opens `path` under `/swarmd`. Nil for Docker Engine, if its own routes can serve the request.
    func open(_ path: String) async throws -> EngineStream? {
        do throws(SwarmError) {
            return try await invocation.client.stream(.get, "/swarmd" + path, query)
        } catch {
            guard EngineRefusal.isUnknownRoute(error) else { throw error }
            guard invocation.flags.text("grep") != nil || invocation.isOn("removed") else { return nil }
            throw CommandFailure("this daemon does not support --grep or --removed: connect to swarmd")
        }
    }

    /// Opens the logs of a service or a task that the swarm no longer has.
    func openRemoved(_ name: String) async throws -> EngineStream {
        var problem = "no such task or service: \(name)"
        for kind in ["services", "tasks"] {
            do {
                if let stream = try await open("/\(kind)/\(name)/logs") { return stream }
            } catch let error as SwarmError where error.code == .notFound {
                problem = Self.text(of: error)
            }
        }
        throw CommandFailure(problem)
    }

    /// The manager's own words, which name the nodes that did not answer.
    static func text(of error: SwarmError) -> String {
        String(error.message.trimmingPrefix("Error response from daemon: "))
    }
}
