import Testing

@testable import SwarmCore

@Suite struct ByteWordTests {
    @Test func `every byte is found at every position, and no other`() {
        for byte in UInt8.min...UInt8.max {
            for position in 1..<20 {
                var text = [UInt8](repeating: UInt8(ascii: "a"), count: 20)
                text[position] = byte
                let found = ByteWord.firstIndex(in: text.span, from: 1) {
                    $0.below(0x20) | $0.nonASCII | $0.equal(to: "<")
                }
                #expect(found == (byte < 0x20 || byte >= 0x80 || byte == UInt8(ascii: "<") ? position : 20))
                #expect(ByteWord.firstIndex(of: "<", in: text[1...]) == (byte == UInt8(ascii: "<") ? position : 20))
            }
        }
    }
}
