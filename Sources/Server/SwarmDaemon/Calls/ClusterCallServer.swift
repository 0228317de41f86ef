import ClusterSecurity
import Logging
import SwarmCore
import Transport

/// The table of the calls that this node answers. It checks each caller against the call's declaration.
@NodeLoop
final class ClusterCallServer {
    struct Entry: Sendable {
        let caller: any PermittedCaller.Type
        let isSlow: Bool
        fileprivate let run: @NodeLoop ([UInt8], CallOrigin) async throws(SwarmError) -> [UInt8]
    }

    /// By the call's name.
    private(set) var entries: [String: Entry] = [:]
    var onFailure: (_ call: String, CallOrigin, SwarmError) -> Void = { _, _, _ in }
    private let logger: Logger
    private let driver: NodeDriver

    init(_ context: NodeContext, _ driver: NodeDriver) { (logger, self.driver) = (context.logger, driver) }

    /// Makes this node answer the call. A session knows only the calls that were added before it opened.
    func on<Caller, Request, Response>(
        _ call: NodeCall<Caller, Request, Response>,
        _ handler: @escaping @Sendable (Request, Caller) async throws(SwarmError) -> Response
    ) {
        assert(entries[call.name] == nil, "two calls are named \(call.name)")
        entries[call.name] = Entry(caller: Caller.self, isSlow: call.isSlow) {
            [driver] body, origin throws(SwarmError) in
            let caller: Caller = try await Caller(of: call.name, from: origin, driver)
            return try await call.answer(body) { request throws(SwarmError) in try await handler(request, caller) }
        }
    }

    func names(where isWanted: (Entry) -> Bool) -> Set<String> { Set(entries.filter { isWanted($0.value) }.keys) }

    /// Answers another node, and reports a failure.
    func answer(_ call: PeerCall, from origin: CallOrigin) async -> Result<[UInt8], SwarmError> {
        do throws(SwarmError) { return .success(try await run(call, from: origin)) } catch {
            logger.notice(
                "rejected a call from another node",
                metadata: [
                    "call": "\(call.name)", "peer.id": "\(origin.principal?.nodeID ?? "")",
                    "peer.address": "\(origin.address)", "error": "\(error)",
                ])
            onFailure(call.name, origin, error)
            return .failure(error)
        }
    }

    func run(_ call: PeerCall, from origin: CallOrigin) async throws(SwarmError) -> [UInt8] {
        if let entry = entries[call.name] { return try await entry.run(call.body, origin) }
        _ = try AnyNode(of: call.name, from: origin, driver)
        throw Self.unimplemented(call.name)
    }

    nonisolated static func unimplemented(_ call: String) -> SwarmError {
        SwarmError(.unimplemented, "\(call): the node's version of swarmd has no such call")
    }
}
