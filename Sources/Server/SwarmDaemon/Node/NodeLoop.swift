import Glibc
import Logging
import NIOCore
import NIOPosix

/// The event loop that carries the peers' connections and all parts of the node.
///
/// A message from a peer is handled and answered without changing threads, and parts call each other synchronously.
/// Each change of threads would add about 20 microseconds to a write.
@globalActor
actor NodeLoop {
    static let shared = NodeLoop()
    /// One for each process. It is never shut down.
    static let eventLoop: any EventLoop = group.next()
    private static let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)

    private nonisolated let executor = eventLoop.executor
    nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe executor.asUnownedSerialExecutor() }

    /// Lets heartbeats, votes and gossip go ahead of the daemon's other threads, containerd and the runtime.
    ///
    /// Each container's shim competes with this thread. At niceness -15 it weighs as much as 28 of them.
    /// A daemon that may not do this, as in a user namespace, runs at the usual priority.
    static func raisePriority(logger: Logger) {
        eventLoop.execute {
            // SCHED_RESET_ON_FORK: threads and containers that descend from this one must not inherit the priority.
            var parameters: sched_param = sched_param()
            errno = 0
            if unsafe sched_setscheduler(0, sched_getscheduler(0) | 0x4000_0000, &parameters) == 0 { _ = nice(-15) }
            guard errno != 0 else { return }
            logger.notice("cannot raise the priority of heartbeats, so they may be late under load; grant CAP_SYS_NICE")
        }
    }

    /// Runs `body` on the loop: at once if the caller is already on it.
    static func enter(_ body: @escaping @NodeLoop () -> Void) {
        if eventLoop.inEventLoop { runHere(body) } else { enqueue(body) }
    }

    /// Runs `body` after the work that is already waiting.
    static func enqueue(_ body: @escaping @NodeLoop () -> Void) { eventLoop.execute { runHere(body) } }

    /// Runs `body` for a caller that is on the loop.
    static func runHere(_ body: @escaping @NodeLoop () -> Void) {
        eventLoop.preconditionInEventLoop()
        // Swift offers `assumeIsolated` for the main actor only. Isolation is not part of a function's representation.
        unsafe unsafeBitCast(body, to: (() -> Void).self)()
    }
}
