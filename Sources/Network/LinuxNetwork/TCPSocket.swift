import CNetlink

/// One TCP socket as `sock_diag` reports it.
struct TCPSocket: Sendable, Equatable {
    /// The kernel's numbers.
    enum State: UInt8, Sendable, CaseIterable {
        case established = 1
        case synReceived = 3
        case finWait1 = 4
        case timeWait = 6
        /// Also a UDP socket without a peer.
        case close = 7
        case closeWait = 8
        case lastAck = 9
        case listen = 10
        case closing = 11
    }

    /// The part of `struct tcp_info` that shows which side sent last.
    struct Activity: Sendable, Equatable {
        var sinceDataSent: Duration
        var sinceDataReceived: Duration
        var sinceAckReceived: Duration
        var dataSegmentsSent: UInt32
        var dataSegmentsReceived: UInt32
    }

    /// A connection on which the task has answered is idle after this long without data.
    static let idleAfter: Duration = .seconds(3)
    /// The same for a connection on which it is unclear which side sent last.
    static let unclearIdleAfter: Duration = .seconds(30)
    /// `TCP_TIMEWAIT_LEN`, which no setting changes.
    static let timeWaitLength: Duration = .seconds(60)

    var state: State
    /// Four bytes for IPv4, also if the socket has the address in its IPv4-mapped form, and sixteen for IPv6.
    var localAddress: [UInt8]
    var localPort: UInt16
    var remoteAddress: [UInt8]
    /// Bytes that the task has not read. A FIN counts as one.
    var receiveQueue: UInt32 = 0
    /// Bytes that the client has not acknowledged. A FIN counts as one.
    var sendQueue: UInt32 = 0
    var inode: UInt32 = 0
    var isIPv6Only: Bool = false
    /// Nil for a half-open or closed connection.
    var activity: Activity?
    /// What is left of the socket's timer.
    var expiresIn: Duration = .zero

    /// Whether the task closed the connection less than ``idleAfter`` ago.
    var hasJustClosed: Bool { state == .timeWait && Self.timeWaitLength - expiresIn < Self.idleAfter }

    /// Whether a client could lose a request or a response if the task exited now.
    var isBusy: Bool {
        guard let activity else { return state != .listen && state != .timeWait }
        let quiet: Duration = min(activity.sinceDataSent, activity.sinceDataReceived)
        switch state {
        case .listen, .timeWait, .close: return false
        case .synReceived: return true
        // The task has closed its end, and its network must stay until the client has the rest.
        case .finWait1, .closing, .lastAck: return sendQueue > 1 || quiet < Self.idleAfter
        case .established, .closeWait: break
        }
        if sendQueue > 0 || receiveQueue > (state == .closeWait ? 1 : 0) || quiet < Self.idleAfter { return true }
        let (sent, received) = (activity.dataSegmentsSent, activity.dataSegmentsReceived)
        if received == 0 { return false }
        if sent == 0 { return true }
        if activity.sinceDataSent != activity.sinceDataReceived {
            return activity.sinceDataReceived < activity.sinceDataSent
        }
        // The kernel counts time in ticks of up to 10 ms. Within one tick, either the task answered a request, or the
        // client followed a response with its next request. A later acknowledgement shows the first, and so does the
        // same number of segments for each request. Two segments are no evidence: the second could be unanswered.
        if activity.sinceAckReceived < activity.sinceDataReceived { return false }
        if received != 2, sent.isMultiple(of: received) { return false }
        return quiet < Self.unclearIdleAfter
    }

    /// Whether this listening socket accepted, or will accept, the connection.
    func accepts(_ connection: TCPSocket) -> Bool {
        localPort == connection.localPort
            && (localAddress.allSatisfy { $0 == 0 } || localAddress == connection.localAddress)
    }

    /// Whether the socket is bound to a loopback address, or connected to its own address.
    var isLocal: Bool {
        let isLoopback: Bool =
            localAddress.count == 4 ? localAddress.first == 127 : localAddress.drop { $0 == 0 } == [1]
        return isLoopback || state != .listen && localAddress == remoteAddress
    }
}

extension TCPSocket {
    private static let mappedPrefix: [UInt8] = [UInt8](repeating: 0, count: 10) + [255, 255]

    /// Reads a `struct inet_diag_msg` and its attributes. Returns nil for other states.
    init?(message: NetlinkBytes) {
        guard let header = message.load(inet_diag_msg.self), let state = State(rawValue: header.idiag_state)
        else { return nil }
        func address(_ words: (UInt32, UInt32, UInt32, UInt32)) -> [UInt8] {
            let bytes = [UInt8](bytesOf: words)
            if header.idiag_family == AF_INET { return Array(bytes.prefix(4)) }
            return bytes.starts(with: Self.mappedPrefix) ? bytes.suffix(4) : bytes
        }
        self.init(
            state: state, localAddress: address(header.id.idiag_src), localPort: header.id.idiag_sport.bigEndian,
            remoteAddress: address(header.id.idiag_dst), receiveQueue: header.idiag_rqueue,
            sendQueue: header.idiag_wqueue, inode: header.idiag_inode, expiresIn: .milliseconds(header.idiag_expires))
        let attributes = message.attributes(after: inet_diag_msg.self)
        isIPv6Only = attributes.attribute(INET_DIAG_SKV6ONLY)?.first == 1
        // glibc's `struct tcp_info` ends before the counts of segments.
        guard let info = attributes.attribute(INET_DIAG_INFO) else { return }
        activity = Activity(
            sinceDataSent: .milliseconds(info.hostInteger(at: 44)),
            sinceDataReceived: .milliseconds(info.hostInteger(at: 52)),
            sinceAckReceived: .milliseconds(info.hostInteger(at: 56)), dataSegmentsSent: info.hostInteger(at: 156),
            dataSegmentsReceived: info.hostInteger(at: 152))
    }
}
