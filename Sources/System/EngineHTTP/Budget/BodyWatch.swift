import NIOCore
import NIOHTTP1
import Synchronization

/// Fails the reading of a body whose client has fallen silent.
///
/// One slow timer for a connection, because a timer for each part would wake the event loop twice as often.
final class BodyWatch: Sendable {
    /// For a body that is kept in memory.
    static let buffered: TimeAmount = .seconds(30)
    /// For an archive, which the client may be producing as it sends.
    static let streamed: TimeAmount = .minutes(10)
    /// For the rest of a body that has been answered.
    static let unwanted: TimeAmount = .seconds(2)
    private static let tick: TimeAmount = .seconds(2)

    private struct State {
        var timeout: TimeAmount = BodyWatch.streamed
        var waitsSince: NIODeadline?
        var isTicking: Bool = false
    }

    private let channel: any Channel
    private let state = Mutex(State())

    init(_ channel: any Channel) { self.channel = channel }

    func allow(_ timeout: TimeAmount) { state.withLock { $0.timeout = timeout } }

    func beginWait() {
        let wasTicking: Bool = state.withLock { state in
            defer { (state.waitsSince, state.isTicking) = (.now(), true) }
            return state.isTicking
        }
        if !wasTicking { schedule() }
    }

    func endWait() { state.withLock { $0.waitsSince = nil } }

    private func schedule() {
        channel.eventLoop.scheduleTask(in: Self.tick) { [self] in
            let (since, timeout): (NIODeadline?, TimeAmount) = state.withLock { state in
                state.isTicking = state.waitsSince != nil
                return (state.waitsSince, state.timeout)
            }
            guard let since else { return }
            guard since + timeout <= .now() else { return schedule() }
            let seconds: Int64 = timeout.nanoseconds / 1_000_000_000
            channel.pipeline.fireErrorCaught(
                APIError(.requestTimeout, "no part of the request's body arrived for \(seconds) s: send it again"))
        }
    }
}
