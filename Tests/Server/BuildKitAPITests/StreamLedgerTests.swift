import NIOCore
import SwarmCore
import Testing

@testable import BuildKitAPI

struct StreamLedgerTests {
    private let data: UInt32 = 0
    private let headers: UInt32 = 1
    private let reset: UInt32 = 3

    private func frame(_ kind: UInt32, _ stream: UInt32, bytes: Int = 0, isLast: Bool = false) -> ByteBuffer {
        var frame = ByteBuffer()
        frame.writeMultipleIntegers(UInt32(bytes) << 8 | kind, UInt8(isLast ? 1 : 0), stream)
        frame.writeRepeatingByte(1, count: bytes)
        return frame
    }

    private func server() throws -> StreamLedger {
        var ledger = StreamLedger(facingClient: true)
        try ledger.didReceive(ByteBuffer(string: "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"))
        return ledger
    }

    @Test func `a call counts until both ends have finished it, however its bytes are cut`() throws {
        var (ledger, sent) = (try server(), frame(headers, 1, bytes: 100))
        sent.writeImmutableBuffer(frame(data, 1, bytes: 900, isLast: true))
        while let byte = sent.readSlice(length: 1) { try ledger.didReceive(byte) }
        #expect(ledger.bytes == StreamLedger.connectionBytes + StreamLedger.streamBytes + 2000)
        ledger.didSend(frame(headers, 1, isLast: true))
        #expect(ledger.bytes == StreamLedger.connectionBytes)
    }

    @Test func `an answered call counts while its client goes on sending, up to its buffers`() throws {
        var ledger = try server()
        try ledger.didReceive(frame(headers, 1))
        ledger.didSend(frame(headers, 1, isLast: true))
        for _ in 0..<200 { try ledger.didReceive(frame(data, 1, bytes: 16 << 10)) }
        #expect(ledger.bytes == StreamLedger.connectionBytes + StreamLedger.streamBytes + StreamLedger.bufferedBytesMax)
        try ledger.didReceive(frame(reset, 1, bytes: 4))
        #expect(ledger.bytes == StreamLedger.connectionBytes)
    }

    @Test func `a frame that is too long is refused before its data arrives`() throws {
        var ledger = try server()
        let header = try #require(frame(data, 1, bytes: 1 << 20).getSlice(at: 0, length: 9))
        #expect(throws: SwarmError.self) { try ledger.didReceive(header) }
    }
}
