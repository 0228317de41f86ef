package import ClusterSecurity
import Glibc
import NIOCore
package import SwarmCore
import Synchronization

/// A byte stream to a verified node, with small messages beside it. Releasing it closes it.
package final class BulkConnection: Sendable {
    /// What the event loop has heard.
    final class Inbox: Sendable {
        private static let messagesMax: Int = 8

        let messages = AsyncStream<[UInt8]>.makeStream(bufferingPolicy: .bufferingOldest(messagesMax))
        let ending = Mutex<Result<Void, SwarmError>?>(nil)
        let lastPeerWork = Mutex<ContinuousClock.Instant?>(nil)

        /// Only the first ending counts.
        func end(_ result: Result<Void, SwarmError>) {
            ending.withLock { $0 = $0 ?? result }
            messages.continuation.finish()
        }
    }

    package let peer: NodePrincipal
    /// A blocking stream socket, valid as long as this object. What is written to it comes out of the peer's, and the
    /// writer waits while the peer does not read. It ends when the listener is done or the connection is lost.
    package let descriptor: Int32
    private let inbox: Inbox
    private let handler: NIOLoopBound<BulkHandler>

    init(peer: NodePrincipal, descriptor: Int32, inbox: Inbox, handler: NIOLoopBound<BulkHandler>) {
        (self.peer, self.descriptor, self.inbox, self.handler) = (peer, descriptor, inbox, handler)
    }

    deinit {
        Glibc.close(descriptor)
        perform { $0.release() }
    }

    /// At most 256 KiB, and at most eight that the peer has not received; more ends the connection.
    package func send(_ message: [UInt8]) {
        perform { $0.write(BulkFrame(kind: .message, body: ByteBuffer(bytes: message))) }
    }

    /// The next message, or nil once the listener has succeeded. Throws the listener's error, or `unavailable` if the
    /// connection is lost or the task is cancelled.
    package func receive() async throws(SwarmError) -> [UInt8]? {
        for await message in inbox.messages.stream { return message }
        try (inbox.ending.withLock { $0 } ?? .failure(SwarmError(.unavailable, "the transfer was cancelled"))).get()
        return nil
    }

    /// Tells the peer that this end works, although it sends nothing.
    package func reportWork() { perform { $0.write(BulkFrame(kind: .work)) } }

    package var lastPeerWork: ContinuousClock.Instant? { inbox.lastPeerWork.withLock { $0 } }

    package func close() { perform { $0.close(SwarmError(.unavailable, "the connection was closed")) } }

    /// Sends the listener's result after all that it wrote.
    func finish(_ error: SwarmError?) {
        perform { $0.finish(error) }
        shutdown(descriptor, Int32(SHUT_WR))
    }

    private func perform(_ body: @escaping @Sendable (BulkHandler) -> Void) {
        handler.eventLoop.execute { [handler] in body(handler.value) }
    }
}
