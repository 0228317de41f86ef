import SwarmCore
import Testing

@testable import EngineHTTP

@Suite struct StreamStateTests {
    private static func message(_ byte: UInt8) -> StreamMessage { StreamMessage(.data, [byte]) }
    private static let window = StreamMessage.data([UInt8](repeating: 7, count: StreamLimits.windowBytes))
    private static let outOfOrder = StreamReply.failure(SwarmError(.invalidArgument, ""))

    @Test func `a repeated write adds only its new messages`() {
        var state = StreamState()
        #expect(state.write([Self.message(1), Self.message(2)], at: 0) == .done)
        #expect(state.receive() == Self.message(1))
        #expect(state.write([Self.message(1), Self.message(2), Self.message(3)], at: 0) == .done)
        let rest = [state.receive(), state.receive(), state.receive()]
        #expect(rest == [Self.message(2), Self.message(3), nil])
        #expect(state.write([Self.message(5)], at: 4) == Self.outOfOrder)
    }

    @Test func `a write waits for room, unless it is a repetition or the input is closed`() {
        var state = StreamState()
        let next = UInt64(Self.window.count)
        #expect(state.write(Self.window, at: 0) == .done)
        #expect(state.write([Self.message(1)], at: next) == nil)
        #expect(state.write(Self.window, at: 0) == .done)
        _ = state.receive()
        #expect(state.write([Self.message(1)], at: next) == .done)
        state.closeInput()
        #expect(state.write([Self.message(2)], at: next + 1) == .inputClosed)
        #expect(state.receive() == nil)
    }

    @Test func `output is kept until a later read confirms it`() {
        var state = StreamState()
        #expect(state.read(from: 0, limit: 1) == nil)
        state.send(Self.window)
        let first = StreamReply.messages(Array(Self.window.prefix(1)))
        #expect(state.read(from: 0, limit: 1) == first)
        #expect(state.read(from: 0, limit: 1) == first)
        #expect(!state.canSend)
        #expect(state.read(from: UInt64(Self.window.count), limit: 1) == nil)
        #expect(state.canSend)
        #expect(state.read(from: 0, limit: 1) == Self.outOfOrder)
        #expect(state.read(from: .max, limit: 1) == Self.outOfOrder)
    }

    @Test func `calls get smaller as streams are opened`() {
        let sizes = [1, 8, 16, 512].map { streams in
            StreamMessage.batch(of: Self.window[...], limit: StreamLimits.batchBytes(openStreams: streams)).count
        }
        #expect(sizes == [7, 7, 3, 1])
    }

    @Test func `calls and replies survive encoding, and cut or oversized ones are rejected`() throws {
        let call = StreamCall(
            operation: .write, stream: "s", relayTo: "n", sequence: 9, messages: [Self.message(1), StreamMessage(.end)])
        #expect(try StreamCall(decoding: call.encoded) == call)
        for count in 0..<call.encoded.count {
            #expect(throws: SwarmError.self) { try StreamCall(decoding: Array(call.encoded.prefix(count))) }
        }
        for reply in [.done, .again, .inputClosed, .messages(call.messages), Self.outOfOrder] {
            #expect(try StreamReply(decoding: reply.encoded) == reply)
        }
        #expect(throws: SwarmError.self) { try StreamReply(decoding: StreamReply.messages(Self.window).encoded) }
    }
}
