import SwarmCore
import Testing

@Suite struct NamePatternTests {
    @Test(
        arguments: [
            ("^/web$", "/web", true), ("^web$", "web", true), ("^web$", "web-1", false), ("eb", "web", true),
            ("^/?web$", "web", true), ("web.*1", "web-1", true), ("a|b", "cab", true), ("^(a|b)$", "ab", false),
            ("^[a-c]+$", "abc", true), ("[^a]$", "a", false), ("web\\.1", "web.1", true), ("web\\.1", "webx1", false),
            ("*", "*", true), ("(", "x", false), ("", "x", true),
        ] as [(String, String, Bool)])
    func `a name filter is a regular expression`(pattern: String, name: String, fits: Bool) {
        #expect(NamePattern(pattern).matches(name) == fits)
    }

    @Test func `no pattern takes longer than its length times the name's`() {
        let name = String(repeating: "a", count: 250) + "b"
        #expect(!NamePattern("^(a+)+$").matches(name))
        let nested = String(repeating: "(a?", count: 30) + String(repeating: ")*", count: 30)
        #expect(!NamePattern("^" + nested + "$").matches(name))
        #expect(!NamePattern(String(repeating: "(", count: NamePattern.lengthMax)).matches(name))
    }
}
