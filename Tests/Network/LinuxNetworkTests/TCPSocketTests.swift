import Testing

@testable import LinuxNetwork

@Suite struct TCPSocketTests {
    /// Times are milliseconds since the last data that the task sent and received.
    private func socket(
        _ state: TCPSocket.State = .established, sent: Int = 5000, received: Int = 5100, acknowledged: Int? = nil,
        segments: (sent: UInt32, received: UInt32) = (1, 1), unsent: UInt32 = 0, unread: UInt32 = 0
    ) -> TCPSocket {
        TCPSocket(
            state: state, localAddress: [10, 0, 1, 5], localPort: 80, remoteAddress: [10, 0, 1, 6],
            receiveQueue: unread, sendQueue: unsent,
            activity: TCPSocket.Activity(
                sinceDataSent: .milliseconds(sent), sinceDataReceived: .milliseconds(received),
                sinceAckReceived: .milliseconds(acknowledged ?? min(sent, received)),
                dataSegmentsSent: segments.sent, dataSegmentsReceived: segments.received))
    }

    @Test func `an answered connection is idle after a pause`() {
        #expect(!socket().isBusy)
        #expect(socket(sent: 2000).isBusy)
        #expect(!socket(sent: 5000, received: 5000, segments: (0, 0)).isBusy)
    }

    @Test func `an unanswered request is busy however old it is`() {
        #expect(socket(sent: 90_000, received: 80_000).isBusy)
        #expect(socket(sent: 90_000, received: 90_000, segments: (0, 1)).isBusy)
        #expect(socket(unread: 40).isBusy)
        #expect(socket(.closeWait, sent: 90_000, received: 80_000, unread: 1).isBusy)
        #expect(!socket(.closeWait, unread: 1).isBusy)
    }

    @Test func `a stalled download is busy, also after the task has closed the socket`() {
        #expect(socket(unsent: 100_000).isBusy)
        #expect(socket(.finWait1, unsent: 100_000).isBusy)
        #expect(!socket(.lastAck, unsent: 1).isBusy)
    }

    @Test func `a closed connection is not busy, and is recent for three seconds`() {
        var closed = socket(.timeWait)
        (closed.activity, closed.expiresIn) = (nil, .seconds(58))
        #expect(closed.hasJustClosed && !closed.isBusy)
        closed.expiresIn = .seconds(57)
        #expect(!closed.hasJustClosed)
        var probing = socket()
        probing.expiresIn = .seconds(7200)
        #expect(!probing.hasJustClosed)
    }

    @Test func `a half-open connection is busy`() {
        var halfOpen = socket(.synReceived)
        halfOpen.activity = nil
        #expect(halfOpen.isBusy)
    }

    @Test func `a request in the same tick as the last response is not taken for answered`() {
        for segments: (UInt32, UInt32) in [(1, 2), (2, 2), (7, 8), (14, 8)] {
            #expect(socket(sent: 5000, received: 5000, segments: segments).isBusy)
        }
        for segments: (UInt32, UInt32) in [(1, 1), (2, 1), (8, 8), (16, 8)] {
            #expect(!socket(sent: 5000, received: 5000, segments: segments).isBusy)
        }
        #expect(!socket(sent: 5000, received: 5000, acknowledged: 4960, segments: (2, 2)).isBusy)
        #expect(!socket(sent: 30_000, received: 30_000, segments: (2, 2)).isBusy)
    }

    @Test func `an IPv4 client of a dual-stack listener has IPv4 addresses`() throws {
        let mapped: [UInt8] = [UInt8](repeating: 0, count: 10) + [255, 255, 127, 0, 0, 1]
        let header: [UInt8] = [10, 1, 0, 0, 0x1F, 0x90, 0, 0]
        let message: [UInt8] = header + mapped + mapped + [UInt8](repeating: 0, count: 32)
        let connection = try #require(TCPSocket(message: message[...]))
        #expect(connection.localAddress == [127, 0, 0, 1] && connection.localPort == 8080)
        #expect(connection.isLocal)
        #expect(TCPSocket(message: message.dropLast()) == nil)
    }
}
