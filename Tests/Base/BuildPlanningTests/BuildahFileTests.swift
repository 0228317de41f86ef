import Testing

@testable import BuildPlanning

struct BuildahFileTests {
    private func file(_ text: String, _ change: (inout BuildahFile.Inputs) -> Void = { _ in }) throws -> BuildahFile {
        var inputs = BuildahFile.Inputs()
        inputs.images = ["a": "id-a", "b": "id-b"]
        change(&inputs)
        let plan = try plan(text)
        return try BuildahFile(plan, stage: plan.target, inputs)
    }

    @Test func `images become IDs, and unused stages go`() throws {
        #expect(
            try file("FROM c\nFROM a\nFROM scratch\nCOPY --link --from=1 x y\nCOPY --chmod=755 --from=b x y").lines == [
                "FROM id-a AS stage-1", "FROM scratch AS stage-2", "COPY --from=stage-1 x y",
                "COPY --from=id-b --chmod=755 x y",
            ])
    }

    @Test func `a shell form uses the SHELL of the image or of an earlier stage`() throws {
        #expect(
            try file("FROM a\nCMD echo \"x\"") { $0.shells["a"] = ["bash", "-c"] }.lines.last
                == #"CMD ["bash", "-c", "echo \"x\""]"#)
        #expect(
            try file("FROM a AS one\nSHELL [\"zsh\"]\nFROM one\nENTRYPOINT run").lines.last
                == #"ENTRYPOINT ["zsh", "run"]"#)
    }

    @Test func `the content of a mount is part of the cache key`() throws {
        let lines = try file("FROM a\nRUN --mount=src=lib,target=/l make") { $0.digests["lib"] = "123" }.lines
        #expect(
            lines.suffix(2) == ["LABEL \(BuildahFile.mountLabel)=123", "RUN --mount=type=bind,src=lib,target=/l make"])
    }

    @Test func `here-documents become a command or a file`() throws {
        #expect(
            try file("FROM a\nRUN <<-EOF\n\tone\n\ttwo\nEOF").lines.last == #"RUN ["/bin/sh", "-c", "one\ntwo\n"]"#)
        let copy = try file("FROM a\nCOPY <<\"END\" /x\n$y\nEND")
        #expect(copy.heredocs == ["0/END": "$y\n"])
        #expect(copy.lines.last == "COPY --from=\(BuildahFile.heredocContext) 0/END /x")
        #expect(refusal { try file("FROM a\nCOPY <<END /x\n$y\nEND") }.contains("variables in a copied here-document"))
    }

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
