import DockerAPI
import EngineHTTP
import Events
import NIOCore
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// `GET /swarmd/audit`: the audit log as JSON lines, oldest first. It needs no quorum.
enum AuditRoute {
    /// Says why records may be missing.
    private static let warningHeader = "X-Swarmd-Warning"
    /// How long a reader waits for the records that only other managers have.
    private static let fetchLimit: Duration = .seconds(5)
    private static let followInterval: Duration = .milliseconds(250)
    private static let followFetchInterval: Duration = .seconds(1)

    static func add(to router: inout Router, _ audit: Audit) {
        router.on(.GET, "/swarmd/audit", access: .admin) { request in
            let (query, follows) = try parse(request, now: audit.context.clock.timestamp())
            var headers: HTTPHeaders = ["Content-Type": "application/x-ndjson"]
            if let warning = await catchUp(audit) { headers.add(name: warningHeader, value: warning) }
            return Response(
                .ok, headers: headers,
                body: .stream { writer in
                    let end = try await send(query, after: AuditJournal.Cursor(), of: audit, to: writer)
                    if follows { try await follow(query, after: end, of: audit, to: writer) }
                })
        }
    }

    private static func parse(_ request: Request, now: Timestamp) throws(SwarmError) -> (AuditQuery, follows: Bool) {
        var (query, follows) = (AuditQuery(), false)
        for (name, value) in request.query {
            func invalid(_ remedy: String) -> SwarmError {
                SwarmError(.invalidArgument, "invalid \(name) \(value.debugDescription): \(remedy)")
            }
            switch name {
            case "since", "until":
                guard let time = ClientTime.parse(value, now: now) else {
                    throw invalid("use a duration such as 2h, a time in RFC 3339, or seconds since 1970")
                }
                if name == "since" { query.since = time } else { query.until = time }
            case "tail" where value == "all": query.tail = nil
            case "tail":
                guard let count = Int(value), (0...AuditQuery.tailMax).contains(count) else {
                    throw invalid("use a number from 0 to \(AuditQuery.tailMax), or all")
                }
                query.tail = count
            case "follow":
                guard ["1", "true", "0", "false"].contains(value) else { throw invalid("use true or false") }
                follows = value == "1" || value == "true"
            default:
                guard let filter = AuditQuery.Filter(rawValue: name) else {
                    let known = ["since", "until", "tail", "follow"] + AuditQuery.Filter.allCases.map(\.rawValue)
                    throw SwarmError(
                        .invalidArgument,
                        "unknown parameter \(name.debugDescription): use \(known.joined(separator: ", "))")
                }
                try query.add(filter, value)
            }
        }
        if let since = query.since, let until = query.until, since > until {
            throw SwarmError(.invalidArgument, "since (\(since)) is after until (\(until)): swap them")
        }
        return (query, follows)
    }

    /// Fetches from the other managers, and returns a warning if records may be missing all the same.
    @NodeLoop private static func catchUp(_ audit: Audit) async -> String? {
        guard audit.driver.isManager else {
            return "this node is not a working manager, so it may have only its own records: ask a manager for all"
        }
        let completed = await audit.replication.fetch(within: fetchLimit)
        let ownID = audit.driver.session?.record.nodeID
        let managers = audit.driver.store.nodes.sorted.filter { $0.spec.role == "manager" }.map(\.id)
        let incomplete = managers.filter { $0 != ownID && !completed.contains($0) }
        guard !incomplete.isEmpty else { return nil }
        return "the newest records may be missing: these managers are unreachable or have more to send: "
            + incomplete.joined(separator: ", ")
    }

    /// Sends what was added after the cursor, and returns the new cursor.
    private static func send(
        _ query: AuditQuery, after cursor: AuditJournal.Cursor, of audit: Audit, to body: BodyWriter
    ) async throws -> AuditJournal.Cursor {
        let (parts, end) = await audit.writer.parts(after: cursor)
        var reader = AuditReader(parts, query, decode: AuditWriter.decode)
        while let part = reader.nextPart {
            try Task.checkCancellation()
            let lines = reader.receive(await audit.writer.read(part))
            if !lines.isEmpty { try await body.write(ByteBuffer(bytes: lines)) }
        }
        return end
    }

    /// Reads the files as they grow, so a slow client needs no buffer.
    private static func follow(
        _ asked: AuditQuery, after start: AuditJournal.Cursor, of audit: Audit, to body: BodyWriter
    ) async throws {
        let clock = audit.context.clock
        let fetching = Task {
            while await clock.sleep(for: followFetchInterval) { await audit.replication.fetch(within: fetchLimit) }
        }
        defer { fetching.cancel() }
        var (query, cursor) = (asked, start)
        query.tail = nil
        while query.until.map({ clock.timestamp() <= $0 }) ?? true, await clock.sleep(for: followInterval) {
            cursor = try await send(query, after: cursor, of: audit, to: body)
        }
    }
}
