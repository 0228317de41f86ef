import EngineHTTP
import Testing

@Suite struct WebSocketDecoderTests {
    /// The masked "Hello" of RFC 6455 section 5.7.
    private let hello: [UInt8] = [0x81, 0x85, 0x37, 0xFA, 0x21, 0x3D, 0x7F, 0x9F, 0x4D, 0x51, 0x58]

    @Test(arguments: 1...11) func `frames may be split anywhere`(size: Int) {
        let long: [UInt8] = [0x02, 0xFE, 0x01, 0x00, 0, 0, 0, 1] + [UInt8](repeating: 6, count: 256)
        let bytes = hello + [0x89, 0x81, 1, 2, 3, 4, 9] + long + [0x88, 0x80, 0, 0, 0, 0] + hello
        var decoder = WebSocketDecoder()
        var (data, others) = ([UInt8](), [WebSocketDecoder.Event]())
        for start in stride(from: 0, to: bytes.count, by: size) {
            for event in decoder.receive(Array(bytes[start...].prefix(size))) {
                if case .data(let part) = event { data += part } else { others.append(event) }
            }
        }
        #expect(data == Array("Hello".utf8) + (0..<256).map { $0 % 4 == 3 ? 7 : 6 })
        #expect(others == [.ping([8]), .close])
    }

    /// Unmasked, with an extension bit, an unknown opcode, a long ping and a fragmented ping.
    @Test(arguments: [[0x81, 0x05], [0xC1, 0x85], [0x83, 0x85], [0x89, 0xFE], [0x09, 0x80]] as [[UInt8]])
    func `an invalid header ends the stream`(header: [UInt8]) {
        var decoder = WebSocketDecoder()
        #expect(decoder.receive(header + hello) == [.invalid])
        #expect(decoder.receive(hello).isEmpty)
    }
}
