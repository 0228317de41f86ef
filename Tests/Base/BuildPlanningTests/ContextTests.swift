import Testing

@testable import BuildPlanning

struct ContextTests {
    @Test(arguments: [
        ("*.log", "a.log", true), ("*.log", "d/a.log", false), ("**/*.log", "a.log", true),
        ("**/*.log", "d/e/a.log", true), ("**.log", "d/a.log", true), ("/d/", "d/e/f", true), ("./d/../e", "e", true),
        ("d/**", "d", false), ("d/**", "d/e", true), ("*/temp?", "d/temp1", true), ("[a-c]x", "bx", true),
        ("[^a-c]x", "bx", false), ("\\*", "a", false), ("# a", "# a", false), ("a\r\nb\r\n", "a", true),
        ("*.md\n!README.md", "README.md", false), ("!README.md\n*.md", "README.md", true), ("*\n!src", "src/a", false),
    ])
    func `the last matching ignore rule decides`(rules: String, path: String, isExcluded: Bool) {
        #expect(IgnoreRules(rules).excludes(path) == isExcluded)
    }

    @Test func `an excluded folder is entered only if an exception could match in it`() {
        let rules = IgnoreRules("*\n!src/*/keep")
        #expect(rules.mayInclude(below: "src/a"))
        #expect(!rules.mayInclude(below: "node_modules"))
    }

    @Test func `a pattern with many stars does not backtrack exponentially`() {
        #expect(!IgnoreRules(String(repeating: "*a", count: 40) + "b").excludes(String(repeating: "a", count: 250)))
    }

    @Test func `a git address has a reference and a folder, and is shown without its password`() throws {
        let source = try GitSource("https://ada:secret@example.com/shop.git#v1:web")
        #expect([source.reference, source.folder, source.shown] == ["v1", "web", "https://example.com/shop.git"])
        #expect(try GitSource("git://example.com/shop#:web").reference == "HEAD")
    }

    @Test(arguments: ["file:///srv/shop", "/srv/shop", "git@example.com:shop", "https://example.com/a#--depth"])
    func `other addresses are refused`(address: String) {
        #expect(refusal { try GitSource(address) } != "accepted")
    }
}
