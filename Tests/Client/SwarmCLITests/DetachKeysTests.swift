import SwarmCLI
import SwarmCore
import Testing

@Suite struct DetachKeysTests {
    @Test func `the keys that let go are held back until they are complete`() throws {
        var keys = try DetachKeys("")
        func press(_ bytes: UInt8...) -> String {
            let found = keys.pass(bytes)
            return "\(found.passed)\(found.isComplete ? " and away" : "")"
        }
        #expect(press(0x61, 0x10) == "[97]")
        #expect(press(0x62) == "[16, 98]")
        #expect(press(0x10, 0x10, 0x11, 0x63) == "[16] and away")
        keys = try DetachKeys("ctrl-@,a")
        #expect(press(0x00, 0x61) == "[] and away")
        for wrong in ["ctrl-", "ab", "ctrl-1", "a,,b"] {
            #expect(throws: SwarmError.self) { try DetachKeys(wrong) }
        }
    }
}
