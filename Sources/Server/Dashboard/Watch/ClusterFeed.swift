import NIOCore
import SwarmCore

/// Sends each client of `GET /swarmd/watch` a snapshot, and then what changes.
///
/// It compares copies of the store at intervals, so a commit costs nothing extra, and a burst of commits becomes one
/// line. Each line is encoded once for all clients that may see the same. Without clients it holds no state.
actor ClusterFeed {
    static let interval: Duration = .milliseconds(150)
    static let heartbeatInterval: Duration = .seconds(5)
    /// A client that takes longer for one part is disconnected.
    static let writeTimeout: Duration = .seconds(30)
    /// TLS keeps an encrypted copy of what is being written for each client, so long lines are sent in parts.
    private static let partBytes = 64 << 10
    /// In a large swarm the pause grows, so that comparing takes at most this share of a core.
    private static let pausePerWork = 20
    private static let longestPause: Duration = .seconds(2)

    private struct Client {
        var audience: Audience
        var wake: AsyncStream<Void>.Continuation
        var disconnect: @Sendable () -> Void
        var backlog = Backlog()
        /// The time since its last line was queued.
        var silence = Duration.zero
        /// The time that the present write has taken; nil between writes.
        var writing: Duration?
    }

    private let source: any DashboardSource
    private var digest = ClusterDigest()
    /// The members of a snapshot after its time, until something changes.
    private var snapshots: [Audience: ByteBuffer] = [:]
    private var clients: [Int: Client] = [:]
    private var lastClient = 0
    private var isPolling = false

    init(_ source: any DashboardSource) { self.source = source }

    /// Returns when the task is cancelled or the node is no manager any more.
    func follow(
        _ audience: Audience, disconnect: @escaping @Sendable () -> Void,
        send: @Sendable (ByteBuffer) async throws -> Void
    ) async throws {
        guard let view = await source.view() else { return }
        publish(view, after: .zero)
        let (wakes, wake) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        lastClient += 1
        let id = lastClient
        clients[id] = Client(audience: audience, wake: wake, disconnect: disconnect)
        defer { clients[id] = nil }
        if !isPolling {
            isPolling = true
            Task.detached { await self.poll() }
        }
        wake.yield()
        for await _ in wakes {
            for var line in clients[id]?.backlog.take() ?? snapshot(for: audience) {
                while line.readableBytes > 0, let part = line.readSlice(length: min(line.readableBytes, Self.partBytes))
                {
                    clients[id]?.writing = .zero
                    try await send(part)
                }
            }
            clients[id]?.writing = nil
        }
    }

    private func poll() async {
        var pause = Self.interval
        while !clients.isEmpty {
            await source.sleep(for: pause)
            let waited = pause
            if let view = await source.view() {
                let work = ContinuousClock().measure { publish(view, after: waited) }
                pause = min(max(Self.interval, work * Self.pausePerWork), Self.longestPause)
            } else {
                for client in clients.values { client.wake.finish() }
            }
            disconnectStalledClients(after: waited)
        }
        (digest, snapshots, isPolling) = (ClusterDigest(), [:], false)
    }

    private func publish(_ view: ManagerView, after pause: Duration) {
        let changes = digest.update(to: view, at: source.now())
        var lines: [Audience: ByteBuffer] = [:]
        for audience in Set(clients.values.map(\.audience)).union(snapshots.keys) {
            let members = changes.members(for: audience)
            guard members != [:] else { continue }
            snapshots[audience] = nil
            lines[audience] = ByteBuffer(bytes: head("change").utf8 + tail(members))
        }
        for index in clients.indices {
            clients.values[index].silence += pause
            let isDue = clients.values[index].silence >= Self.heartbeatInterval
            guard let line = lines[clients.values[index].audience] ?? (isDue ? heartbeat() : nil) else { continue }
            clients.values[index].silence = .zero
            clients.values[index].backlog.append(line)
            clients.values[index].wake.yield()
        }
    }

    private func disconnectStalledClients(after pause: Duration) {
        for (id, client) in clients.filter({ $0.value.writing != nil }) {
            let time = (client.writing ?? .zero) + pause
            clients[id]?.writing = time
            if time >= Self.writeTimeout { client.disconnect() }
        }
    }

    private func snapshot(for audience: Audience) -> [ByteBuffer] {
        let body = snapshots[audience] ?? ByteBuffer(bytes: tail(digest.snapshot(for: audience)))
        let watched = Set(clients.values.map(\.audience))
        snapshots = snapshots.filter { watched.contains($0.key) }
        snapshots[audience] = body
        return [ByteBuffer(string: head("snapshot")), body]
    }

    private func heartbeat() -> ByteBuffer { ByteBuffer(string: head("heartbeat") + "}\n") }

    private func head(_ type: String) -> String {
        String(JSONValue([("Type", type.json), ("Time", source.now().json)]).compact.dropLast())
    }

    /// Continues a head with these members, and ends the line.
    private func tail(_ members: JSONValue) -> [UInt8] {
        var bytes: [UInt8] = []
        members.write(to: &bytes)
        bytes[0] = UInt8(ascii: ",")
        bytes.append(UInt8(ascii: "\n"))
        return bytes
    }
}
