import Membership
import SwarmCore

/// Pings other nodes through the gossip sockets, without affecting failure detection.
@NodeLoop
final class GossipPinger {
    private let clock: any NodeClock
    private let driver: NodeDriver
    /// Far above the failure detector's numbers, so that it ignores the acknowledgements.
    private var nextSequence = UInt64.random(in: 1 << 61..<1 << 62)
    private var waiting: [UInt64: (continuation: CheckedContinuation<Bool, Never>, cancelTimer: CancelTimer)] = [:]

    init(_ clock: any NodeClock, _ driver: NodeDriver) {
        (self.clock, self.driver) = (clock, driver)
        driver.observeGossip = { [weak self] in self?.receive($0) }
    }

    /// Returns whether the node acknowledged in time.
    func ping(_ node: NodeID, at address: PeerAddress, overTCP: Bool, timeout: Duration) async -> Bool {
        guard let session = driver.session else { return false }
        nextSequence += 1
        let sequence = nextSequence
        let datagram = GossipDatagram(from: session.record.nodeID, body: .ping(sequence: sequence, target: node))
        return await withCheckedContinuation { continuation in
            waiting[sequence] = (continuation, clock.schedule(after: timeout) { self.finish(sequence, false) })
            session.links.gossip(
                overTCP ? .openStreamPing(sequence: sequence, target: node, to: address) : .send(datagram, to: address))
        }
    }

    private func receive(_ event: MembershipEvent) {
        if case .streamPingAnswered(let sequence) = event { finish(sequence, true) }
        if case .received(let datagram, _) = event, case .ack(let sequence) = datagram.body { finish(sequence, true) }
    }

    private func finish(_ sequence: UInt64, _ isAcknowledged: Bool) {
        guard let ping = waiting.removeValue(forKey: sequence) else { return }
        ping.cancelTimer()
        ping.continuation.resume(returning: isAcknowledged)
    }
}
