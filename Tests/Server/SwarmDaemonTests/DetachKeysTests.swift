import Testing

@testable import DockerAPI

@Suite struct DetachKeysTests {
    @Test(
        arguments: [
            ("", []), ("ctrl-p,ctrl-q", [16, 17]), ("a", [97]), ("ctrl-@,ctrl-[,ctrl-_,DEL", [0, 27, 31, 127]),
            ("ctrl-1", nil), ("ctrl-P", nil), ("a,,b", nil), ("ab", nil), ("ctrl-", nil),
            (Array(repeating: "a", count: DetachKeys.countMax + 1).joined(separator: ","), nil),
        ] as [(String, [UInt8]?)])
    func `keys are read as Docker reads them`(text: String, keys: [UInt8]?) {
        #expect(DetachKeys.parse(text) == keys)
    }

    /// - Returns: what came through, and -1 after it when the keys were pressed.
    private func press(_ reads: [[UInt8]], _ keys: [UInt8] = []) -> [Int] {
        var matcher = DetachKeys(keys)
        var passed: [Int] = []
        for read in reads {
            let result = matcher.receive(read)
            passed += result.passed.map { Int($0) }
            if result.isPressed { return passed + [-1] }
        }
        return passed + matcher.end().map { Int($0) }
    }

    @Test func `the keys are found wherever a read ends, and what only begins like them is passed on`() {
        #expect(press([[1, 16, 17, 2]]) == [1, -1])
        #expect(press([[1, 16], [17]]) == [1, -1])
        #expect(press([[16], [16, 17]]) == [16, -1])
        #expect(press([[16], [2], [17]]) == [16, 2, 17])
        #expect(press([[3, 16]]) == [3, 16])
        #expect(press([[1, 1, 2, 1, 1, 2, 3]], [1, 1, 2, 3]) == [1, 1, 2, -1])
    }
}
