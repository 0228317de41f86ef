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
    /// `INET_DIAG_INFO`.
    static let infoAttribute: Int = 2
    /// `INET_DIAG_SKV6ONLY`.
    private static let ipv6OnlyAttribute: Int = 11
    private static let headerSize: Int = 72
    private static let mappedPrefix: [UInt8] = [UInt8](repeating: 0, count: 10) + [255, 255]

    /// Reads a `struct inet_diag_msg` and its attributes. Returns nil for other states.
    init?(message: [UInt8]) {
        guard message.count >= Self.headerSize, let state = State(rawValue: message[1]) else { return nil }
        func address(at offset: Int) -> [UInt8] {
            let bytes: ArraySlice<UInt8> = message[offset..<offset + 16]
            // AF_INET.
            if message[0] == 2 { return Array(bytes.prefix(4)) }
            return Array(bytes.starts(with: Self.mappedPrefix) ? bytes.suffix(4) : bytes)
        }
        func number(_ bytes: ArraySlice<UInt8>, at offset: Int) -> UInt32 {
            bytes.dropFirst(offset).prefix(4).reversed().reduce(0) { $0 << 8 | UInt32($1) }
        }
        self.init(
            state: state, localAddress: address(at: 8), localPort: UInt16(message[4]) << 8 | UInt16(message[5]),
            remoteAddress: address(at: 24), receiveQueue: number(message[...], at: 56),
            sendQueue: number(message[...], at: 60), inode: number(message[...], at: 68),
            expiresIn: .milliseconds(number(message[...], at: 52)))
        let attributes = NetlinkAttribute.list(message.dropFirst(Self.headerSize))
        isIPv6Only = attributes.first { $0.type == Self.ipv6OnlyAttribute }?.value.first == 1
        guard let info = attributes.first(where: { $0.type == Self.infoAttribute })?.value else { return }
        activity = Activity(
            sinceDataSent: .milliseconds(number(info, at: 44)), sinceDataReceived: .milliseconds(number(info, at: 52)),
            sinceAckReceived: .milliseconds(number(info, at: 56)), dataSegmentsSent: number(info, at: 156),
            dataSegmentsReceived: number(info, at: 152))
    }
}
