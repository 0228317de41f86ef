package import SwarmCore

/// The forwarding policy for one query: which server to query when, and which response to return.
///
/// Servers are queried in order. The next one is queried when the previous one fails or its head start ends. The
/// earliest server with a usable response wins. A negative response also waits for the servers before it.
package struct UpstreamExchange: Sendable {
    package enum Action: Sendable, Equatable {
        case sendUDP(server: Int)
        case sendTCP(server: Int)
        /// Happens exactly once. The response is nil if no server sent one.
        case deliver(UpstreamResponse?, isFallback: Bool)
    }

    private enum Phase: Equatable {
        case udp(attempts: Int)
        case tcp
        case answered(UpstreamResponse)
        case failed
    }

    private struct Attempt {
        var phase: Phase
        var startedAt: Instant
        var priority: ServerPriority

        var isPending: Bool {
            switch phase {
            case .udp, .tcp: true
            case .answered, .failed: false
            }
        }
    }

    private let priorities: [ServerPriority]
    private let options: ForwardingOptions
    /// One for each server that was queried so far.
    private var attempts: [Attempt] = []
    private var lastFailure: UpstreamResponse?
    private var isDelivered = false

    /// There is one priority for each server, in the order in which they are tried.
    package init(priorities: [ServerPriority], options: ForwardingOptions) {
        (self.priorities, self.options) = (priorities, options)
    }

    /// When to call ``advance(to:)`` next; nil when the exchange is over.
    ///
    /// After the delivery it still waits for servers that were passed over: a late response shows that they are alive.
    package private(set) var deadline: Instant?

    /// Starts the exchange, or continues it at its deadline.
    package mutating func advance(to now: Instant) -> [Action] {
        var actions = retryOrExpire(at: now)
        if !isDelivered, let action = decide(at: now) { actions.append(action) }
        deadline = nextDeadline(after: now)
        return actions
    }

    /// The response is nil if the server is unreachable or closed the connection.
    package mutating func receive(_ response: UpstreamResponse?, from server: Int, at now: Instant) -> [Action] {
        guard attempts.indices.contains(server), attempts[server].isPending else { return [] }
        var actions: [Action] = []
        switch response {
        case let response? where response.kind == .positive || response.kind == .negative:
            attempts[server].phase = .answered(response)
        case let response? where response.kind == .truncated && attempts[server].phase != .tcp && !isDelivered:
            // The server has the records, so the later servers wait for it again.
            let wait = options.priority.negativeWait
            attempts[server] = Attempt(
                phase: .tcp, startedAt: now, priority: ServerPriority(headStart: wait, negativeWait: wait))
            actions.append(.sendTCP(server: server))
        default:
            attempts[server].phase = .failed
            if response?.kind == .failure { lastFailure = response }
        }
        return actions + advance(to: now)
    }

    private mutating func retryOrExpire(at now: Instant) -> [Action] {
        var actions: [Action] = []
        for (server, attempt) in attempts.enumerated() where attempt.isPending {
            if now - attempt.startedAt >= options.serverTimeout {
                attempts[server].phase = .failed
            } else if !isDelivered, case .udp(let count) = attempt.phase,
                now - attempt.startedAt >= options.retryInterval * count
            {
                attempts[server].phase = .udp(attempts: count + 1)
                actions.append(.sendUDP(server: server))
            }
        }
        return actions
    }

    private mutating func decide(at now: Instant) -> Action? {
        for (server, attempt) in attempts.enumerated() {
            guard case .answered(let response) = attempt.phase else { continue }
            let mustWait = attempts[..<server].contains { earlier in
                let wait = response.kind == .negative ? earlier.priority.negativeWait : earlier.priority.headStart
                return earlier.isPending && now - earlier.startedAt < wait
            }
            guard !mustWait else { return nil }
            isDelivered = true
            for later in attempts.indices.dropFirst(server + 1) { attempts[later].phase = .failed }
            return .deliver(response, isFallback: server > 0)
        }
        guard attempts.count < priorities.count else {
            guard !attempts.contains(where: \.isPending) else { return nil }
            isDelivered = true
            return .deliver(lastFailure, isFallback: true)
        }
        guard !attempts.contains(where: { $0.isPending && now - $0.startedAt < $0.priority.headStart }) else {
            return nil
        }
        let server = attempts.count
        attempts.append(
            Attempt(phase: options.usesTCP ? .tcp : .udp(attempts: 1), startedAt: now, priority: priorities[server]))
        return options.usesTCP ? .sendTCP(server: server) : .sendUDP(server: server)
    }

    private func nextDeadline(after now: Instant) -> Instant? {
        attempts.filter(\.isPending).flatMap { attempt -> [Instant] in
            var waits = [options.serverTimeout]
            if !isDelivered {
                waits += [attempt.priority.headStart, attempt.priority.negativeWait]
                if case .udp(let count) = attempt.phase { waits.append(options.retryInterval * count) }
            }
            return waits.map { attempt.startedAt + $0 }
        }.filter { $0 > now }.min()
    }
}
