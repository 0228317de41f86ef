import NIOCore
import NIOPosix
import Synchronization

/// Takes work to an event loop in bursts: what another loop hands over during one of its turns arrives together.
///
/// A thread that is woken for each piece takes the core from the one that has the next piece ready, and a leader makes
/// a batch, with a sync on every manager, of the first write alone. There is no timer: a burst leaves when the turn
/// that began it ends. Whoever hands work over bounds it, by waiting for its result.
final class Handover: Sendable {
    /// So many pieces do not wait for the turn's end: with everything in one burst, either thread idles by turns.
    static let burstMax = 8

    private let destination: any EventLoop
    private let waiting = Mutex<[@Sendable () -> Void]>([])

    init(to destination: any EventLoop) { self.destination = destination }

    /// Runs the work on the destination, after all that was handed over before it.
    func execute(_ work: @escaping @Sendable () -> Void) {
        let count = waiting.withLock {
            $0.append(work)
            return $0.count
        }
        if count == Self.burstMax { return deliver() }
        guard count == 1 else { return }
        guard let origin = MultiThreadedEventLoopGroup.currentEventLoop else { return deliver() }
        origin.execute { self.deliver() }
    }

    private func deliver() {
        destination.execute {
            for work in self.waiting.withLock({ exchange(&$0, with: []) }) { work() }
        }
    }
}
