import Testing

@testable import BuildPlanning

struct BuildNeedsTests {
    @Test(
        arguments: [
            ("COPY a ./b/c /to/\nADD ../d /", ["a", "b/c", "d"]), ("COPY package*.json /", ["package*.json"]),
            ("COPY conf/*.yml /", ["conf", "conf/*.yml"]), ("COPY --parents src/./a/**/b /", ["src/a"]),
            ("RUN --mount=source=go.mod,target=/go.mod x", ["go.mod"]), ("COPY --from=a . /\nRUN x", []),
            ("COPY a /\nCOPY . /", nil), ("RUN --mount=target=/src x", nil), ("COPY --parents **/b /", nil),
            ("COPY !a /", nil),
        ] as [(String, [String]?)])
    func `only the paths that steps name are needed`(text: String, paths: [String]?) throws {
        #expect(try BuildNeeds(steps("FROM a\n" + text)).paths == paths)
    }

    @Test func `triggers count, and stages outside the target do not`() throws {
        let text =
            "FROM a AS unused\nCOPY x /\nFROM scratch\nCOPY --from=a /y /\nFROM a\nRUN --mount=type=secret,id=s x"
        let needs = try BuildNeeds(steps(text, base: #"{"config": {"OnBuild": ["COPY app /"]}}"#))
        #expect(needs.paths == ["app"] && needs.secrets == ["s"])
    }

    @Test func `a client gets the ignore rules in their plain form`() {
        #expect(IgnoreRules("# a\n /x/./y/ \n\n! z/../w\n").patterns == ["x/y", "!w"])
    }
}
