import ClusterSecurity
import HostSystem
import SwarmCore
import SwarmModel
import SwarmNode
import Synchronization
import Transport
import VolumeEngines

/// Copies a volume from another node: the target connects to the source, and each runs one end of rsync.
@NodeLoop
final class VolumeTransfer {
    struct Request: Codable, Sendable {
        var operation: ObjectID
        var volume: String
        var pass: Rsync.Pass
        /// Asks only for the volume's present size.
        var onlyMeasures: Bool?
    }

    /// Gets the volume's size, if the source has measured it, and returns the rsync that receives it.
    typealias Preparation = @Sendable (TreeSize?) async throws(SwarmError) -> Rsync

    /// What the source lets the caller read. `metadata` is small, and is passed on unread.
    struct Offer: Sendable {
        var directory: String
        var metadata: [UInt8]
    }

    private struct Response: Codable, Sendable {
        var metadata: [UInt8]
        /// Repeats `size.bytes`, because a target of release 0.5 computes its progress from this field.
        var bytes: Int64?
        /// The room that the copy needs, if it is known.
        var size: TreeSize?
    }

    /// The first message on the connection, and its answer.
    private nonisolated static let call = NodeCall<AnyNode, Request, Response>("volumes.pull")
    private nonisolated static let timeout: Duration = .seconds(30)
    /// An interrupted file starts over, so attempts can make progress for ever and never finish.
    private nonisolated static let interruptionsMax: Int = 10
    /// After one end has failed, the other has so long to say what it knows.
    private nonisolated static let verdictTimeout: Duration = .seconds(2)

    /// Decides each incoming request; `caller` is the verified node ID. Its error reaches the caller with its code and
    /// message.
    var offer: (@Sendable (Request, _ caller: ObjectID) async throws(SwarmError) -> Offer)?

    private let driver: NodeDriver
    private nonisolated let clock: any NodeClock

    init(_ node: NodeParts) {
        (driver, clock) = (node.driver, node.context.clock)
        driver.serveBulk = { [weak self] connection throws(SwarmError) in
            guard let self else { throw SwarmError(.unavailable, "the node is shutting down") }
            try await self.serve(connection)
        }
    }

    // MARK: The source

    private nonisolated func serve(_ connection: BulkConnection) async throws(SwarmError) {
        let request: Request = try await Deadline.run(within: Self.timeout, "the caller") { () throws(SwarmError) in
            try Self.call.request.decode(await connection.receive() ?? [])
        }
        let offer: Offer = try await decide(request, from: connection.peer)
        let rsync: Rsync = try Rsync()
        let size: TreeSize? = try await rsync.measure(offer.directory, for: request.pass)
        connection.send(
            try Self.call.response.encode(Response(metadata: offer.metadata, bytes: size?.bytes, size: size)))
        guard request.onlyMeasures != true else { return }
        try await rsync.send(offer.directory, request.pass, over: Self.link(connection))
    }

    private func decide(_ request: Request, from peer: NodePrincipal) async throws(SwarmError) -> Offer {
        // Without its machine, the node does not know who was removed.
        guard driver.machine != nil, let offer else { throw SwarmError(.unavailable, "the node is starting") }
        let caller = try AnyNode(of: Self.call.name, from: CallOrigin(principal: peer, address: ""), driver)
        return try await offer(request, caller.principal.nodeID)
    }

    // MARK: The target

    /// Copies into `directory`, which is created if it is missing, and returns the offer's metadata. Succeeds only if
    /// both rsyncs did.
    ///
    /// It retries a source that is unreachable or restarting for up to 30 s without progress. `address` is a fallback
    /// if gossip does not know the node.
    nonisolated func pull(
        _ request: Request, from node: ObjectID, address: String?, into directory: String, prepare: Preparation,
        progress: @escaping @Sendable (VolumeProgress) -> Void
    ) async throws(SwarmError) -> [UInt8] {
        var backoff: Backoff = Backoff(initial: .milliseconds(100), maximum: .seconds(2))
        var generator: SystemRandomNumberGenerator = SystemRandomNumberGenerator()
        var (failingSince, interruptions): (Instant?, Int) = (nil, 0)
        while true {
            let hasCopied = Atomic<Bool>(false)
            do throws(SwarmError) {
                let connection: BulkConnection = try await connect(to: node, address: address)
                defer { connection.close() }
                return try await Self.pull(request, with: prepare, over: connection, into: directory) { report in
                    if report.bytes > 0 { hasCopied.store(true, ordering: .relaxed) }
                    progress(report)
                }
            } catch {
                if hasCopied.load(ordering: .relaxed) {
                    (failingSince, interruptions) = (nil, interruptions + 1)
                    backoff.reset()
                }
                let since: Instant = failingSince ?? clock.now()
                failingSince = since
                guard error.code == .unavailable, interruptions < Self.interruptionsMax,
                    clock.now() - since < Self.timeout, await clock.sleep(for: backoff.next(using: &generator))
                else { throw error }
            }
        }
    }

    private func connect(to node: ObjectID, address: String?) async throws(SwarmError) -> BulkConnection {
        let client: DirectClient = DirectClient(driver: driver)
        guard let session = driver.session else { throw SwarmError(.unavailable, SwarmText.notMember) }
        guard driver.machine?.isExpelled(node) != true else {
            throw SwarmError(.permissionDenied, "node \(node) was removed from the swarm")
        }
        let addresses: [String] = try client.route(to: node).addresses + [address].compactMap { $0 }
        return try await session.links.openBulk(to: session.complete(PeerRoute(nodeID: node, addresses: addresses)))
    }

    private nonisolated static func pull(
        _ request: Request, with prepare: Preparation, over connection: BulkConnection, into directory: String,
        progress: @escaping @Sendable (VolumeProgress) -> Void
    ) async throws(SwarmError) -> [UInt8] {
        connection.send(try call.request.encode(request))
        let response: Response = try call.response.decode(await connection.receive() ?? [])
        let size: TreeSize? = response.size
        guard [size?.bytes, size?.inodes, size?.largestFile].allSatisfy({ (0..<1 << 56).contains($0 ?? 0) }) else {
            throw SwarmError(.internal, "the source reports an impossible size of volume \(request.volume)")
        }
        let rsync: Rsync = try await prepare(size)
        guard request.onlyMeasures != true else { return response.metadata }
        let link: Rsync.Link = link(connection)
        try await both { () throws(SwarmError) in
            try await rsync.receive(into: directory, request.pass, bytes: size?.bytes, over: link, progress: progress)
        } source: { () throws(SwarmError) in
            while try await connection.receive() != nil {}
        }
        return response.metadata
    }

    /// Runs the target's end, and waits for the source's result. A failure of one end makes the other fail too, so it
    /// throws the error that explains more than a lost connection.
    private nonisolated static func both(
        target: @escaping @Sendable () async throws(SwarmError) -> Void,
        source: @escaping @Sendable () async throws(SwarmError) -> Void
    ) async throws(SwarmError) {
        let errors: [SwarmError] = await withTaskGroup(of: (end: Int, error: SwarmError?)?.self) { group in
            for (index, end) in [target, source].enumerated() {
                group.addTask {
                    do throws(SwarmError) { try await end() } catch { return (index, error) }
                    return (index, nil)
                }
            }
            var errors: [SwarmError?] = [nil, nil]
            for _ in 0..<2 {
                guard case let (end, error)?? = await group.next() else { break }
                errors[end] = error
                guard error != nil else { continue }
                group.addTask {
                    try? await Task.sleep(for: verdictTimeout)
                    return nil
                }
            }
            group.cancelAll()
            return errors.compactMap { $0 }
        }
        let telling: [SwarmError] = errors.filter { $0.code != .unavailable }
        guard var error: SwarmError = telling.first ?? errors.last else { return }
        if telling.count == 2, error.reason != .diskFull { error.cause = "\(error.cause ?? ""); \(telling[1])" }
        throw error
    }

    private nonisolated static func link(_ connection: BulkConnection) -> Rsync.Link {
        var link: Rsync.Link = Rsync.Link(descriptor: connection.descriptor)
        link.stallLimit.didWork = { connection.reportWork() }
        link.stallLimit.lastOtherWork = { connection.lastPeerWork }
        return link
    }
}
