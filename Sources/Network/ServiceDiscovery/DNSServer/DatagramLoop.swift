import CLinux
import Glibc
import HostSystem
import NameService
import SwarmCore
import Synchronization

/// One thread that answers the datagrams of every resolver of this node.
///
/// Not NIO: a turn takes and gives up to 64 datagrams with two system calls, and an answer that was given before is
/// copied, not made again (decision 12). The thread stays in the host's namespace; the sockets belong to the
/// containers'.
///
/// `@unchecked Sendable`: the table of sockets is behind a lock, everything else belongs to the thread.
final class DatagramLoop: @unchecked Sendable {
    private let shared: SharedNames
    private let epoll: Int32
    private let sockets = Mutex<[Int32: ResolverSocket]>([:])
    private let upstreams = Mutex<[Int32: UpstreamDatagramSocket]>([:])

    /// - Throws: `.resourceExhausted` when the kernel gives no epoll instance or no thread.
    init(_ shared: SharedNames) throws(SwarmError) {
        self.shared = shared
        epoll = clinux_epoll_create()
        guard epoll >= 0 else { throw SwarmError(.resourceExhausted, "no epoll instance for the name server") }
        // The thread lives as long as the process, and so does the loop.
        let isStarted = PosixThread.detach { self.run() }
        guard isStarted else { throw SwarmError(.resourceExhausted, "no thread for the name server") }
    }

    func add(_ socket: ResolverSocket) {
        sockets.withLock { $0[socket.descriptor] = socket }
        clinux_epoll_add(epoll, socket.descriptor)
    }

    func remove(_ socket: ResolverSocket) {
        clinux_epoll_remove(epoll, socket.descriptor)
        sockets.withLock { $0[socket.descriptor] = nil }
    }

    func add(upstream socket: UpstreamDatagramSocket) {
        upstreams.withLock { $0[socket.descriptor] = socket }
        clinux_epoll_add(epoll, socket.descriptor)
    }

    func remove(upstream socket: UpstreamDatagramSocket) {
        clinux_epoll_remove(epoll, socket.descriptor)
        upstreams.withLock { $0[socket.descriptor] = nil }
    }

    private func run() {
        guard let batch = unsafe clinux_batch_create() else {
            preconditionFailure("no memory for the name server's datagrams")
        }
        var ready = [Int32](repeating: -1, count: 64)
        while true {
            let count = unsafe clinux_epoll_wait(epoll, &ready, Int32(ready.count))
            guard count > 0 else { continue }
            let list = ready.prefix(Int(count))
            let known = sockets.withLock { sockets in list.compactMap { sockets[$0] } }
            for socket in known { unsafe serve(socket, batch) }
            guard known.count < list.count else { continue }
            let responding = upstreams.withLock { upstreams in list.compactMap { upstreams[$0] } }
            for socket in responding where !socket.readDatagram() { remove(upstream: socket) }
        }
    }

    private func serve(_ socket: ResolverSocket, _ batch: OpaquePointer) {
        let count = unsafe clinux_batch_receive(batch, socket.descriptor)
        guard count > 0 else { return }
        let (view, statistics, start) = (socket.view.current, shared.counters.local, Instant.now())
        socket.memo.use(version: shared.version &<< 20 ^ view.version)
        var (answered, failed) = (0, 0)
        // Successes are counted once for the whole batch.
        func note(flags: UInt8) {
            answered += 1
            let code = QueryStatistics.code(flags: flags)
            guard code != 0 else { return }
            failed += 1
            statistics.addResult(code: code)
        }
        for index in 0..<count {
            var length = 0
            guard let bytes = unsafe clinux_batch_query(batch, index, &length),
                let room = unsafe clinux_batch_reply(batch, index)
            else { continue }
            let query = unsafe UnsafeRawBufferPointer(start: bytes, count: length)
            let reply = unsafe UnsafeMutableRawBufferPointer(start: room, count: Int(CLINUX_REPLY_MAX))
            if let known = unsafe socket.memo.answer(query, into: reply) {
                unsafe clinux_batch_set_reply(batch, index, known)
                note(flags: unsafe reply[3])
                continue
            }
            let asked = unsafe Array(query)
            let peer = unsafe clinux_batch_peer(batch, index)
            guard let made = socket.resolve(asked, view, shared, peer) else { continue }
            unsafe made.withUnsafeBytes { unsafe reply.copyMemory(from: $0) }
            unsafe clinux_batch_set_reply(batch, index, made.count)
            note(flags: unsafe reply[3])
        }
        unsafe clinux_batch_send(batch, socket.descriptor)
        guard answered > 0 else { return }
        shared.counters.add(answered: answered)
        statistics.addResult(code: 0, count: answered - failed)
        statistics.addDuration(nanoseconds: Instant.now().nanoseconds - start.nanoseconds, count: answered)
    }
}

/// One container's datagram socket; closed when nobody can write to it any more.
///
/// `@unchecked Sendable`: only the loop's thread touches `memo`.
final class ResolverSocket: @unchecked Sendable {
    let descriptor: Int32
    let view: ScopeBox
    private let forwarder: Forwarder
    var memo = AnswerMemo()

    /// Takes ownership of `descriptor`.
    init(_ descriptor: Int32, _ view: ScopeBox, _ forwarder: Forwarder) {
        (self.descriptor, self.view, self.forwarder) = (descriptor, view, forwarder)
    }

    deinit { close(descriptor) }

    /// The answer to a query that was not asked before; nil when it comes later or never.
    fileprivate func resolve(
        _ bytes: [UInt8], _ view: ScopeBox.View, _ shared: SharedNames, _ peer: clinux_peer
    ) -> [UInt8]? {
        switch shared.resolve(bytes, isStream: false, scope: view.scope) {
        case .answer(let reply):
            memo.store(bytes, reply)
            return reply
        case .malformed(let reply):
            shared.counters.add(malformed: 1)
            return reply
        case .drop:
            shared.counters.add(malformed: 1)
            return nil
        case .forward(let query):
            shared.counters.add(forwarded: 1)
            forwarder.forward(bytes, query, for: view, isStream: false) { [weak self] reply in
                guard let self else { return }
                _ = unsafe clinux_datagram_send(self.descriptor, peer, reply, reply.count)
            }
            return nil
        }
    }
}
