import ClusterSecurity
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Transport

/// Makes a manager's calls to nodes, and relays those of other managers.
///
/// A worker behind NAT is reachable only over the connection that it opened, so other managers relay calls to it.
@NodeLoop
final class NodeCalls {
    /// Only calls whose names start with this are relayed.
    nonisolated static let prefix = "nodes."
    /// Calls in progress for one ``callAll(_:on:timeout:totalTimeout:request:)``. A connection admits 64.
    private nonisolated static let maximumConcurrentCalls = 24
    private static let maximumRelays = 3
    private static let maximumRelayTimeout: Duration = .seconds(60)
    private static let relay = NodeCall<AnyManager, RelayRequest, RelayResponse>("nodes.relay")

    private struct RelayRequest: Codable, Sendable {
        var node: ObjectID
        var name: String
        /// JSON.
        var body: String
        var timeoutNanoseconds: Int64
    }

    /// Holds the node's error as a value, to tell it apart from the relay's own.
    private struct RelayResponse: Codable, Sendable {
        /// JSON, or the error's message.
        var body: String
        var errorCode: String?
    }

    private let context: NodeContext
    private let driver: NodeDriver
    private let server: ClusterCallServer

    init(_ context: NodeContext, _ driver: NodeDriver, _ server: ClusterCallServer) {
        (self.context, self.driver, self.server) = (context, driver, server)
        server.on(Self.relay) { request, _ throws(SwarmError) in try await self.forward(request) }
    }

    private func forward(_ request: RelayRequest) async throws(SwarmError) -> RelayResponse {
        try driver.requireManager()
        guard request.name.hasPrefix(Self.prefix), request.name != Self.relay.name else {
            throw SwarmError(.invalidArgument, "the call \(request.name) cannot be relayed")
        }
        let call = PeerCall(name: request.name, body: Array(request.body.utf8))
        let timeout = min(.nanoseconds(max(0, request.timeoutNanoseconds)), Self.maximumRelayTimeout)
        do throws(SwarmError) {
            let body = try await sendDirectly(call, to: request.node, timeout: timeout)
            return RelayResponse(body: String(decoding: body, as: UTF8.self))
        } catch { return RelayResponse(body: error.description, errorCode: error.code.rawValue) }
    }

    /// Calls each node, this one too, and returns a result for each. Nodes that are down are called last.
    ///
    /// One call takes at most `timeout`, and all together at most `totalTimeout`.
    nonisolated func callAll<Request, Response>(
        _ call: NodeCall<AnyManager, Request, Response>, on nodes: [ObjectID], timeout: Duration,
        totalTimeout: Duration,
        request: @escaping @Sendable (ObjectID) -> Request
    ) async -> [ObjectID: Result<Response, SwarmError>] {
        await forEach(nodes, timeout: timeout, totalTimeout: totalTimeout) { node, remaining in
            await self.call(call, on: node, request(node), timeout: remaining)
        }
    }

    /// Runs `body` for a bounded number of nodes at a time, and gives it the time that it may take.
    nonisolated func forEach<Value: Sendable>(
        _ nodes: [ObjectID], timeout: Duration, totalTimeout: Duration,
        _ body: @escaping @Sendable (ObjectID, Duration) async -> Value
    ) async -> [ObjectID: Value] {
        let (clock, store) = (context.clock, await driver.store)
        let deadline = clock.now() + totalTimeout
        let ordered = nodes.filter { !store.isNodeDown($0) } + nodes.filter { store.isNodeDown($0) }
        return await withTaskGroup(of: (ObjectID, Value).self) { group in
            var results: [ObjectID: Value] = [:]
            for (index, node) in ordered.enumerated() {
                if index >= Self.maximumConcurrentCalls, let (done, result) = await group.next() {
                    results[done] = result
                }
                let remaining = min(timeout, deadline - clock.now())
                group.addTask { (node, await body(node, remaining)) }
            }
            for await (node, result) in group { results[node] = result }
            return results
        }
    }

    /// Calls one node, which may be this one.
    nonisolated func call<Request, Response>(
        _ call: NodeCall<AnyManager, Request, Response>, on node: ObjectID, _ request: Request, timeout: Duration
    ) async -> Result<Response, SwarmError> {
        do throws(SwarmError) {
            return .success(try call.response.decode(await send(call.encode(request), to: node, timeout: timeout)))
        } catch { return .failure(error) }
    }

    /// Tries one path after the other while the node is unavailable.
    private func send(_ call: PeerCall, to node: ObjectID, timeout: Duration) async throws(SwarmError) -> [UInt8] {
        try driver.requireManager()
        let deadline = context.clock.now() + timeout
        var failure: SwarmError?
        for relay in paths(to: node) {
            let remaining = deadline - context.clock.now()
            guard remaining > .zero, !Task.isCancelled else { break }
            do throws(SwarmError) {
                guard let relay else { return try await sendDirectly(call, to: node, timeout: remaining) }
                if let body = try await send(call, to: node, through: relay, timeout: remaining) { return body }
            } catch {
                guard error.code == .unavailable else { throw error }
                failure = failure ?? error
            }
        }
        throw failure ?? SwarmError(.deadlineExceeded, "node \(node) did not respond in time")
    }

    /// The managers that may relay a call, in order; nil is the direct path. Workers are already connected to the
    /// leader, so it comes first.
    func paths(to node: ObjectID) -> [ObjectID?] {
        guard let machine = driver.machine, node != machine.nodeID, !machine.store.isNodeDown(node) else {
            return [nil]
        }
        let managers = ManagerClient(driver: driver).routes().map(\.nodeID)
        let relays = managers.filter { $0 != node && !machine.store.isNodeDown($0) }.prefix(Self.maximumRelays)
        var paths: [ObjectID?] = Array(relays)
        let prefersLeader = !managers.contains(node) && !relays.isEmpty && relays.first == machine.leaderID
        paths.insert(nil, at: prefersLeader ? 1 : 0)
        return paths
    }

    func sendDirectly(
        _ call: PeerCall, to node: ObjectID, timeout: Duration
    ) async throws(SwarmError) -> [UInt8] {
        if node == driver.nodeID { return try await answerLocally(call, timeout: timeout).get() }
        let client = DirectClient(driver: driver)
        return try await client.send(call, to: client.route(to: node), needsManager: false, timeout: timeout)
    }

    /// Returns after the timeout even if the handler does not.
    private func answerLocally(_ call: PeerCall, timeout: Duration) async -> Result<[UInt8], SwarmError> {
        // This node has found itself a manager, also if its certificate does not say so yet.
        var origin = CallOrigin(principal: driver.session?.identity.principal, address: "")
        origin.principal?.role = .manager
        let late = SwarmError(.deadlineExceeded, "this node did not answer \(call.name) within \(timeout)")
        let (results, continuation) = AsyncStream<Result<[UInt8], SwarmError>>.makeStream(
            bufferingPolicy: .bufferingOldest(1))
        let cancelTimer = context.clock.schedule(after: timeout) { continuation.yield(.failure(late)) }
        defer { cancelTimer() }
        Task {
            do throws(SwarmError) {
                let response = try await server.run(call, from: origin)
                continuation.yield(.success(response))
            } catch { continuation.yield(.failure(error)) }
        }
        for await result in results { return result }
        return .failure(late)
    }

    /// Returns nil if the relay itself failed.
    private func send(
        _ call: PeerCall, to node: ObjectID, through relay: ObjectID, timeout: Duration
    ) async throws(SwarmError) -> [UInt8]? {
        let request = RelayRequest(
            node: node, name: call.name, body: String(decoding: call.body, as: UTF8.self),
            timeoutNanoseconds: timeout.wholeNanoseconds)
        let wrapped = try Self.relay.encode(request)
        guard let bytes = try? await sendDirectly(wrapped, to: relay, timeout: timeout) else { return nil }
        let response = try Self.relay.response.decode(bytes)
        guard let code = response.errorCode else { return Array(response.body.utf8) }
        throw SwarmError(SwarmError.Code(rawValue: code) ?? .unknown, response.body)
    }
}
