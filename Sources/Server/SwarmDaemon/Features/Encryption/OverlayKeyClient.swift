import Logging
import Overlay
import SwarmCore
import SwarmModel
import SwarmNode

/// A node's side of the exchange of WireGuard keys: it keeps one call to the leader open.
@NodeLoop
final class OverlayKeyClient {
    private static let retryDelay: Duration = .seconds(1)
    private nonisolated static let timeout: Duration = OverlayKeyServer.pollTime + .seconds(5)

    private struct Call: Equatable {
        var report: KeyReport
        var leader: ObjectID
        var session: Int
    }

    /// The last report that a leader has recorded.
    private(set) var acknowledged: KeyReport?
    /// Why the leader rejects this node's keys.
    private(set) var rejection: String?
    private let clock: any NodeClock
    private let driver: NodeDriver
    private let server: OverlayKeyServer
    private var cursor: KeyCursor?
    private var received: KeyUpdate?
    private var current: Call?
    /// Counts the calls. Only the answer to the latest one is used.
    private var ticket = 0
    private var notBefore = Instant.zero

    init(_ node: NodeParts, _ server: OverlayKeyServer) {
        (clock, driver, self.server) = (node.context.clock, node.driver, server)
    }

    /// Calls the leader, unless the same call is open or an update has not been taken. `onUpdate` runs when one came.
    func send(_ report: KeyReport, onUpdate: @escaping @NodeLoop () -> Void) {
        guard let leader = driver.machine?.leaderID, received == nil, clock.now() >= notBefore else { return }
        let call = Call(report: report, leader: leader, session: driver.generation)
        guard call != current else { return }
        current = call
        ticket += 1
        Task { [ticket, cursor] in
            let result = await perform(KeyRequest(report: report, cursor: cursor), on: leader)
            guard ticket == self.ticket else { return }
            current = nil
            switch result {
            case .success(let update):
                (received, self.cursor, acknowledged, rejection) = (update, update.cursor, report, nil)
                onUpdate()
            case .failure(let error):
                rejection = error.code == .conflict ? error.message : nil
                notBefore = clock.now() + Self.retryDelay
            }
        }
    }

    func takeUpdate() -> KeyUpdate? { received.take() }

    /// The next call, after a pause, asks for all keys again.
    func restart() {
        (cursor, received, current, acknowledged, rejection) = (nil, nil, nil, nil, nil)
        ticket += 1
        notBefore = clock.now() + Self.retryDelay
    }

    /// Tells the leader once that this node has no keys any more. Peers that miss it drop them after two rotations.
    func withdraw(address: IPv4Address) {
        restart()
        guard let leader = driver.machine?.leaderID else { return }
        Task {
            _ = await perform(KeyRequest(report: KeyReport(node: NodeKeys(address: address)), cursor: nil), on: leader)
        }
    }

    private func perform(_ request: KeyRequest, on leader: ObjectID) async -> Result<KeyUpdate, SwarmError> {
        do throws(SwarmError) {
            if leader == driver.nodeID { return .success(try await server.exchange(request, from: leader)) }
            let client = DirectClient(driver: driver)
            let route = try client.route(to: leader)
            return .success(
                try await client.call(
                    OverlayKeyServer.call, request, to: route, needsManager: true, timeout: Self.timeout))
        } catch { return .failure(error) }
    }
}
