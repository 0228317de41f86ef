import APITypes
import Dispatching
import Edge
import HostSystem
import Logging
import Overlay
import SwarmCore
import SwarmModel
import SwarmNode

/// Serves the edge's tasks on this node, for as long as it has any.
@NodeLoop
final class EdgeAgent {
    nonisolated static let problemsCall = NodeCall<AnyManager, Void, [String: String]>(
        "nodes.edge.problems", isSlow: true, request: .empty, response: .json)

    private let context: NodeContext
    private let view: NodeView
    private let store: EdgeStore
    /// By task, for the edge's tasks among `scanned`.
    private var passwords: [ObjectID: String] = [:]
    private var scanned: TaskList = TaskList()
    /// By container.
    private var proxies: [String: TraefikEndpoint] = [:]
    private var running: (feed: EdgeFeed, follower: Task<Void, Never>)?
    /// The last confirmation that is held back, and its number.
    private var held: (number: Int, task: Task<Void, Never>)?

    init(_ context: NodeContext, _ view: NodeView, _ store: EdgeStore) {
        (self.context, self.view, self.store) = (context, view, store)
    }

    /// Passes on the balancers that the kernel now has.
    func update(_ networking: DesiredNetworking, _ names: NameSpaceView) async {
        findProxies(in: networking)
        await running?.feed.set(networking, names)
    }

    /// Calls `confirm` once Traefik has dropped the servers that the kernel has. So a drain waits for the edge too.
    ///
    /// Confirmations keep their order, and further changes of the kernel do not wait for them.
    func whenApplied(_ confirm: @escaping @NodeLoop () -> Void) {
        guard !proxies.isEmpty || held != nil else { return confirm() }
        let number: Int = (held?.number ?? 0) + 1
        let task = Task { [previous = held?.task, proxies] in
            await previous?.value
            for proxy in proxies.values { await proxy.awaitRemovals() }
            if held?.number == number { held = nil }
            confirm()
        }
        held = (number, task)
    }

    /// The routes that this node's Traefik refuses, by their keys. Nil if it does not catch up in time.
    func problems() async -> [String: String]? {
        guard let feed = running?.feed else { return nil }
        return await Deadline.value(within: .seconds(3)) {
            [clients = proxies.values.map(\.client), context] () -> [String: String]? in
            repeat {
                let list: ServiceList = await feed.list
                for client in clients where await client.uses(version: list.version) {
                    guard let status = try? await client.routers() else { return nil }
                    if await feed.list.version == list.version { return list.problems(in: status) }
                }
            } while await context.clock.sleep(for: .milliseconds(100))
            return nil
        } ?? nil
    }

    func stop() {
        for proxy in proxies.values { proxy.close() }
        running?.follower.cancel()
        (proxies, running) = ([:], nil)
    }

    private func findProxies(in networking: DesiredNetworking) {
        let tasks: TaskList = view.assignedTasks
        let (changed, removed): ([SwarmTask], [ObjectID]) = tasks.changes(since: scanned)
        scanned = tasks
        for id in removed { passwords[id] = nil }
        for task in changed { passwords[task.id] = EdgeService.password(of: task.spec, service: task.serviceName) }
        for id in proxies.keys where networking.sandboxes[id] == nil { proxies.removeValue(forKey: id)?.close() }
        for (task, password) in passwords {
            guard let id = view.containerID(ofTask: task), proxies[id] == nil,
                networking.sandboxes[id] != nil
            else { continue }
            if running == nil {
                let feed: EdgeFeed = EdgeFeed(firstVersion: UInt64(clamping: context.clock.timestamp().nanoseconds))
                running = (feed, Task { await follow(feed) })
            }
            proxies[id] = running.map { TraefikEndpoint(container: id, password: password, $0.feed, context) }
        }
        if proxies.isEmpty { stop() }
    }

    /// Without a manager, Traefik keeps its routes and certificates.
    private func follow(_ feed: EdgeFeed) async {
        var failures: Int = 0
        while !Task.isCancelled {
            do throws(SwarmError) {
                await feed.apply(try await store.difference(from: feed.summary))
                failures = 0
            } catch {
                failures += 1
                if failures == 7 {
                    context.logger.warning(
                        "cannot read the edge's routes from a manager", metadata: ["error": "\(error)"])
                }
                await view.managers.waitToRetry()
            }
        }
    }
}
