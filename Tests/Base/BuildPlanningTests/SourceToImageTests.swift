import Testing

@testable import BuildPlanning

struct SourceToImageTests {
    @Test func `a builder image runs its own scripts unless the project has some`() throws {
        var source = SourceToImage(
            builder: "b", labels: ["io.openshift.s2i.scripts-url": "image:///s2i"], user: "1001")
        source.environmentFile = "# note\nA=file\nB = $HOME \"x\"\n"
        #expect(
            try source.dockerfile(arguments: ["A": "argument"]) == #"""
                FROM b
                ENV A="argument"
                ENV B="\$HOME \"x\""
                COPY --chown=1001:0 . /tmp/src
                RUN ["/s2i/assemble"]
                CMD ["/s2i/run"]
                """#)
        source.ownScripts = ["run"]
        #expect(try source.dockerfile(arguments: [:]).hasSuffix(#"CMD ["/tmp/scripts/run"]"#))
        #expect(refusal { try source.dockerfile(arguments: ["A": "1\nRUN x"]) }.contains("a value on one line"))
        source.labels = [:]
        #expect(refusal { try source.dockerfile(arguments: [:]) }.contains("b is not a builder image"))
    }
}
