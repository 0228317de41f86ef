/// The `options` of resolv.conf(5) that decide how queries are forwarded.
package struct ForwardingOptions: Sendable, Equatable {
    /// The limits of resolv.conf(5).
    static let maximumTimeoutSeconds = 30
    static let maximumAttempts = 5
    /// The container's resolver uses the same timeout, so a fallback's response must arrive a little earlier.
    static let clientMargin = Duration.milliseconds(250)

    /// `timeout:n`; nil if it is not set.
    package private(set) var timeout: Duration?
    /// `attempts:n`: how often a query is sent to each server.
    package private(set) var attempts = 2
    /// `rotate`: each query starts at the next server.
    package private(set) var rotates = false
    /// `use-vc`: queries are sent over TCP.
    package private(set) var usesTCP = false

    /// Unknown and malformed options are ignored. Of a repeated option, the last one counts.
    package init(_ options: [String] = []) {
        for option in options {
            let parts = option.split(separator: ":", maxSplits: 1)
            let number = parts.count == 2 ? Int(parts[1]) : nil
            switch (parts.first ?? "", number) {
            case ("timeout", let seconds?): timeout = .seconds(min(max(seconds, 1), Self.maximumTimeoutSeconds))
            case ("attempts", let count?): attempts = min(max(count, 1), Self.maximumAttempts)
            case ("rotate", _): rotates = true
            case ("use-vc", _): usesTCP = true
            default: continue
            }
        }
    }

    /// The time between two attempts. By default a server gets 4 s in all, as it does in Docker.
    var retryInterval: Duration { timeout ?? .seconds(2) }
    /// The time after which a silent server has failed.
    var serverTimeout: Duration { retryInterval * attempts }

    /// How long a responsive server has priority over the servers after it.
    package var priority: ServerPriority {
        let wait = (timeout ?? serverTimeout) - Self.clientMargin
        return ServerPriority(headStart: timeout == nil ? .milliseconds(800) : wait, negativeWait: wait)
    }

    /// The servers in the order in which query number `turn` tries them.
    package func order<Server>(_ servers: [Server], turn: UInt) -> [Server] {
        guard rotates, !servers.isEmpty else { return servers }
        let first = Int(turn % UInt(servers.count))
        return Array(servers[first...] + servers[..<first])
    }
}

/// How long one server's silence delays the servers after it.
package struct ServerPriority: Sendable, Equatable {
    /// The next server is queried after this time, and its positive response is accepted.
    package var headStart: Duration
    /// A later server's negative response is accepted only after this time.
    package var negativeWait: Duration
}
