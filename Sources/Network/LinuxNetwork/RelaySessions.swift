import CLinux
import CNetlink
import Glibc
import HostSystem
import LoadBalancer
import Overlay
import SwarmCore

/// The sockets of a ``PortRelay``. No call blocks, and data waits in the kernel's buffers only.
struct RelaySessions: Sendable {
    /// Further TCP clients are disconnected at once. A further UDP flow replaces the one that was idle longest.
    static let (connectionsMax, flowsMax): (Int, Int) = (4096, 1024)
    private static let flowTimeout: Duration = .seconds(90)
    /// Clients or datagrams that one socket may deliver before the others get their turn.
    private static let batchSize: Int = 32

    private struct Listener {
        var key: PublishedPort.Key
        /// Keeps the descriptor open.
        var socket: PortReservation
        var target: HostRuleset.Target
    }

    /// One of the two sockets of a TCP connection.
    private struct End {
        var peer: Int32
        /// It has data for which the peer has no room.
        var isBlocked: Bool = false
        var hasEnded: Bool = false
    }

    private struct FlowKey: Hashable {
        var listener: Int32
        var addresses: [UInt64]
        var port: UInt16
    }

    private struct UDPFlow {
        var key: FlowKey
        var ends: clinux_relay_ends
        var usedAt: ContinuousClock.Instant
    }

    private let epoll: Int32
    private var listeners: [Int32: Listener] = [:]
    private var listenersByPort: [PublishedPort.Key: Int32] = [:]
    private var ends: [Int32: End] = [:]
    /// By the socket that is connected to the uplink.
    private var flows: [Int32: UDPFlow] = [:]
    private var flowSockets: [FlowKey: Int32] = [:]
    /// Listeners that are not watched until the next sweep, because the process has no descriptors left.
    private var paused: Set<Int32> = []
    private var sweptAt: ContinuousClock.Instant = .now
    private var buffer: [UInt8] = [UInt8](repeating: 0, count: 65_536)

    init(epoll: Int32) { self.epoll = epoll }

    // MARK: - Ports

    mutating func open(
        _ key: PublishedPort.Key, on socket: PortReservation, to target: HostRuleset.Target
    ) throws(SwarmError) {
        remove(key)
        guard let descriptor = socket.descriptor else {
            throw SwarmError(.conflict, "cannot relay port \(key) for IPv6: an outgoing connection has that port")
        }
        _ = fcntl(descriptor, F_SETFL, O_NONBLOCK)
        // Connections inherit SO_REUSEADDR, which lets a restarted daemon bind while they linger.
        let isTCP: Bool = key.transport == .tcp
        Self.set(isTCP ? SOL_SOCKET : Int32(IPPROTO_IPV6), isTCP ? SO_REUSEADDR : IPV6_RECVPKTINFO, 1, on: descriptor)
        guard !isTCP || listen(descriptor, 1024) == 0, clinux_relay_watch(epoll, descriptor, 1, 0) == 0 else {
            throw systemError("relay port \(key) for IPv6")
        }
        listeners[descriptor] = Listener(key: key, socket: socket, target: target)
        listenersByPort[key] = descriptor
    }

    mutating func remove(_ key: PublishedPort.Key) {
        guard let descriptor = listenersByPort.removeValue(forKey: key) else { return }
        _ = clinux_relay_watch(epoll, descriptor, 0, 0)
        if key.transport == .tcp {
            // It stops listening and stays bound.
            _ = shutdown(descriptor, Int32(SHUT_RD))
            Self.set(SOL_SOCKET, SO_REUSEADDR, 0, on: descriptor)
        }
        for (socket, flow) in flows where flow.key.listener == descriptor { closeFlow(socket) }
        paused.remove(descriptor)
        listeners[descriptor] = nil
    }

    mutating func closeAll() {
        for key in Array(listenersByPort.keys) { remove(key) }
        for descriptor in ends.keys { close(descriptor) }
        ends = [:]
    }

    mutating func handle(_ ready: ArraySlice<Int32>, at now: ContinuousClock.Instant) {
        for descriptor in ready {
            if let peer = ends[descriptor]?.peer {
                serveConnection(descriptor, peer)
            } else if flows[descriptor] != nil {
                returnDatagrams(from: descriptor, at: now)
            } else if let listener = listeners[descriptor] {
                if listener.key.transport == .tcp {
                    acceptClients(on: descriptor, for: listener.target)
                } else {
                    forwardDatagrams(from: descriptor, to: listener.target, at: now)
                }
            }
        }
        guard now - sweptAt >= .seconds(1) else { return }
        sweptAt = now
        for (socket, flow) in flows where now - flow.usedAt > Self.flowTimeout { closeFlow(socket) }
        for descriptor in paused { _ = clinux_relay_watch(epoll, descriptor, 1, 0) }
        paused = []
    }

    private static func set(_ level: Int32, _ option: Int32, _ value: Int32, on descriptor: Int32) {
        var value: Int32 = value
        _ = unsafe setsockopt(descriptor, level, option, &value, 4)
    }

    // MARK: - TCP

    private mutating func acceptClients(on listener: Int32, for target: HostRuleset.Target) {
        for _ in 0..<Self.batchSize {
            let client: Int32 = clinux_relay_accept(listener)
            guard client >= 0 else {
                if errno != EAGAIN && errno != ECONNABORTED {
                    _ = clinux_relay_watch(epoll, listener, 0, 0)
                    paused.insert(listener)
                }
                return
            }
            let hasRoom: Bool = ends.count < 2 * Self.connectionsMax && DescriptorReserve.ordinary.hasRoom
            let server: Int32 = hasRoom ? clinux_relay_connect(1, target.address.value, target.port) : -1
            guard server >= 0 else {
                Self.reset(client)
                continue
            }
            for (own, peer) in [(client, server), (server, client)] {
                Self.set(Int32(IPPROTO_TCP), TCP_NODELAY, 1, on: own)
                // A peer that vanishes must not hold its place for ever.
                Self.set(SOL_SOCKET, SO_KEEPALIVE, 1, on: own)
                Self.set(Int32(IPPROTO_TCP), TCP_KEEPIDLE, 60, on: own)
                ends[own] = End(peer: peer)
                _ = clinux_relay_watch(epoll, own, 1, 0)
            }
        }
    }

    private mutating func serveConnection(_ first: Int32, _ second: Int32) {
        let isWorking: Bool = copy(from: first, to: second) && copy(from: second, to: first)
        guard isWorking, let one = ends[first], let other = ends[second], !one.hasEnded || !other.hasEnded else {
            for descriptor in [first, second] {
                ends[descriptor] = nil
                _ = clinux_relay_watch(epoll, descriptor, 0, 0)
                if isWorking { close(descriptor) } else { Self.reset(descriptor) }
            }
            return
        }
        for (descriptor, own, peer) in [(first, one, other), (second, other, one)] {
            _ = clinux_relay_watch(epoll, descriptor, own.hasEnded || own.isBlocked ? 0 : 1, peer.isBlocked ? 1 : 0)
        }
    }

    /// Takes from `source` only as much as `target` has accepted. Returns false if either socket has failed.
    private mutating func copy(from source: Int32, to target: Int32) -> Bool {
        guard ends[source]?.hasEnded == false else { return true }
        let capacity: Int = buffer.count
        let count: Int = unsafe recv(source, &buffer, capacity, Int32(MSG_PEEK))
        guard count >= 0 else { return errno == EAGAIN }
        // An empty send also finds out whether the socket is still connecting, which a shutdown would abort.
        let sent: Int = unsafe send(target, buffer, count, Int32(MSG_NOSIGNAL))
        guard sent >= 0 || errno == EAGAIN else { return false }
        ends[source]?.isBlocked = sent < count
        if sent > 0 { return unsafe recv(source, &buffer, sent, Int32(MSG_TRUNC)) == sent }
        if sent == 0 {
            ends[source]?.hasEnded = true
            _ = shutdown(target, Int32(SHUT_WR))
        }
        return true
    }

    /// Closes with a reset, so that the peer cannot take a failure for the end of the data.
    private static func reset(_ descriptor: Int32) {
        var option: linger = linger(l_onoff: 1, l_linger: 0)
        _ = unsafe setsockopt(descriptor, SOL_SOCKET, SO_LINGER, &option, socklen_t(MemoryLayout<linger>.size))
        close(descriptor)
    }

    // MARK: - UDP

    private mutating func forwardDatagrams(
        from listener: Int32, to target: HostRuleset.Target, at now: ContinuousClock.Instant
    ) {
        let capacity: Int = buffer.count
        for _ in 0..<Self.batchSize {
            var ends: clinux_relay_ends = clinux_relay_ends()
            let count: Int = unsafe clinux_relay_receive(listener, &buffer, capacity, &ends)
            guard count >= 0 else { return }
            let key: FlowKey = FlowKey(
                listener: listener, addresses: [ends.client_high, ends.client_low, ends.local_high, ends.local_low],
                port: ends.client_port)
            guard let socket = flowSockets[key] ?? openFlow(to: target) else { continue }
            (flowSockets[key], flows[socket]) = (socket, UDPFlow(key: key, ends: ends, usedAt: now))
            _ = unsafe send(socket, buffer, count, 0)
        }
    }

    private mutating func openFlow(to target: HostRuleset.Target) -> Int32? {
        let isFull: Bool = flows.count >= Self.flowsMax || !DescriptorReserve.ordinary.hasRoom
        if isFull, let oldest = flows.min(by: { $0.value.usedAt < $1.value.usedAt }) {
            closeFlow(oldest.key)
        }
        let socket: Int32 = clinux_relay_connect(0, target.address.value, target.port)
        guard socket >= 0 else { return nil }
        _ = clinux_relay_watch(epoll, socket, 1, 0)
        return socket
    }

    private mutating func returnDatagrams(from socket: Int32, at now: ContinuousClock.Instant) {
        guard var flow = flows[socket] else { return }
        let capacity: Int = buffer.count
        for _ in 0..<Self.batchSize {
            let count: Int = unsafe recv(socket, &buffer, capacity, 0)
            guard count >= 0 else { break }
            _ = unsafe clinux_relay_send(flow.key.listener, buffer, count, &flow.ends)
        }
        flows[socket]?.usedAt = now
    }

    private mutating func closeFlow(_ socket: Int32) {
        guard let flow = flows.removeValue(forKey: socket) else { return }
        flowSockets[flow.key] = nil
        _ = clinux_relay_watch(epoll, socket, 0, 0)
        close(socket)
    }
}
