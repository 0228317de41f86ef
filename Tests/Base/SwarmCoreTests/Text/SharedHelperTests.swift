import SwarmCore
import Testing

@Suite struct SharedHelperTests {
    @Test func `trimming keeps the middle`() {
        #expect("\u{a0} a b\r\n".trimmed == "a b" && " \t".trimmed.isEmpty)
        #expect([0, 1, 0, 2, 0].trimmed { $0 == 0 } == [1, 0, 2])
    }

    @Test func `padding cuts nothing`() {
        #expect("ab".padded(3) == "ab " && "7".leftPadded(3, with: "0") == "007" && "abc".padded(1) == "abc")
    }

    @Test func `the most significant byte comes first`() {
        #expect(UInt32(0x0102_03ff).bigEndianBytes == [1, 2, 3, 255])
        #expect(UInt64(bigEndianBytes: [1, 255]) == 511 && UInt64(bigEndianBytes: UInt64.max.bigEndianBytes) == .max)
    }

    @Test func `the first of equal elements stays`() {
        #expect([2, 1, 2].withoutRepeats == [2, 1] && ["ab", "c", "de"].withoutRepeats(by: \.count) == ["ab", "c"])
    }

    @Test func `a shell word is quoted only if it must be`() {
        #expect(["a+b=c", "", "it's", "$x"].map(\.shellWord) == ["a+b=c", "''", #"'it'\''s'"#, "'$x'"])
    }
}
