import SwarmCore
import Testing

@testable import BuildPlanning

func plan(_ text: String, arguments: [String: String] = [:], target: String? = nil) throws -> BuildPlan {
    try BuildPlan(Dockerfile(text), arguments: arguments, target: target, architecture: "amd64")
}

func steps(
    _ text: String, arguments: [String: String] = [:], target: String? = nil, base: String = "{}",
    rights: BuildRights = BuildRights(usesHostNetwork: false, forbidsHostPaths: false)
) throws -> BuildSteps {
    try BuildSteps(
        plan(text, arguments: arguments, target: target), images: ["a": ImageDocument(Array(base.utf8))], rights: rights
    )
}

/// The error's message, or "accepted".
func refusal(_ body: () throws -> Any) -> String {
    do { _ = try body() } catch { return (error as? SwarmError)?.message ?? "\(error)" }
    return "accepted"
}

struct DockerfileTests {
    @Test func `continued lines are joined across comments, and keep their first line number`() throws {
        let file = try Dockerfile("# note\r\nfrom a\r\n\r\nRUN one \\\r\n  # note\r\n  two\r\n")
        #expect(file.instructions.map(\.text) == ["FROM a", "RUN one   two"])
        #expect(file.instructions.map(\.line) == [2, 4])
    }

    @Test func `the escape directive counts only at the top`() throws {
        #expect(try Dockerfile("# escape=`\nFROM a\nRUN b `\nc").instructions.last?.text == "RUN b c")
        #expect(refusal { try Dockerfile("FROM a\n# escape=`\nRUN b `\nc") }.contains("line 4: unknown instruction"))
    }

    @Test func `shifts and quoted text are no here-documents`() throws {
        let file = try Dockerfile("FROM a\nRUN echo $((1 << 2)) \"<<EOF\" '<<EOF'\nRUN cat <<<word\nUSER b")
        #expect(file.instructions.count == 4)
        #expect(
            try Dockerfile("FROM a\nRUN cat << END\nUSER b\nEND").instructions.last?.heredocs.first?.lines == ["USER b"]
        )
    }

    @Test(arguments: [
        ("", "no FROM instruction"),
        ("RUN a", "line 1: RUN: only ARG may come before"),
        ("FROM a\nRUM b", "line 2: unknown instruction: RUM"),
        ("FROM a\nCOPY", "line 2: COPY: it needs an argument"),
        ("FROM a\nRUN <<EOF\nb", "no closing line EOF"),
        ("FROM a AS 1b", "must be a letter"),
        ("# syntax=example.com/other:1\nFROM a", "line 1: the syntax \"example.com/other:1\" is not supported"),
        ("# escape=x\nFROM a", "line 1: the escape character"),
        ("FROM $BASE", "give its ARG a value"),
        ("FROM ${BASE", "unknown modifier"),
        ("FROM --platform=linux/arm64 a", "builds for linux/amd64 only"),
        ("FROM a\nCOPY --from=later x y\nFROM a AS later\nCOPY --from=1 x y", "1 is not an earlier stage"),
        ("FROM a\nCOPY --chmod=8 x y", "line 2: COPY: --chmod=8 is invalid"),
        ("FROM a\nCOPY --chown x y", "write --chown=VALUE"),
        ("FROM a\nCOPY --unpack x y", "unknown flag --unpack"),
        ("FROM a\nCOPY https://example.com/x y", "use ADD"),
        ("FROM a\nCOPY \"x y\" z", "use the JSON form"),
        ("ARG V=1\nFROM a\nARG V=2\nCOPY --from=a$V x y", "cannot use a stage's variables"),
        ("FROM a\nADD --checksum=sha256:12 https://example.com/x y", "--checksum must be"),
        ("FROM a\nADD --checksum=12 x y", "exactly one source"),
        ("FROM a\nRUN --security=insecure b", "line 2: RUN: --security=insecure and --device are not supported"),
        ("FROM a\nRUN --network=host b", "give --network host"),
        ("FROM a\nRUN --mount=type=ssh,required b", "cannot be forwarded"),
        ("FROM a\nRUN --mount=target=. b", "a target other than /"),
        ("FROM a\nRUN --mount=target=/b,uid=1 b", "a bind mount takes no uid"),
        ("FROM a\nCMD [\"b\", 1]", "only strings"),
        ("FROM a\nENV A=1 B", "NAME=VALUE"),
        ("FROM a\nEXPOSE 90-80", "invalid port"),
        ("FROM a\nSTOPSIGNAL SIGNOTHING", "Invalid signal"),
        ("FROM a\nHEALTHCHECK --interval=5 CMD b", "--interval must be a duration"),
        ("FROM a\nONBUILD FROM b", "cannot be a trigger"),
        ("FROM a\nENV A=0123456789\n" + String(repeating: "ENV A=$A$A$A$A\n", count: 20), "more than 16 MiB"),
        ("FROM a\nEXPOSE " + String(repeating: "1-65535 ", count: 9), "more than 16 MiB"),
        ("FROM a\n#" + String(repeating: "x", count: 1 << 20), "larger than 1024 KiB"),
        ("FROM a\n" + String(repeating: "USER b\n", count: 2000), "at most 2000 instructions"),
    ])
    func `a bad Dockerfile is refused with the reason`(text: String, reason: String) {
        let message = refusal { try steps(text) }
        #expect(message.contains(reason), "\(message)")
    }

    @Test func `a target needs only its own images`() throws {
        let text = """
            FROM compiler AS build
            FROM linter AS lint
            FROM --platform=linux/s390x other AS foreign
            FROM scratch AS app
            COPY --from=build /a /a
            COPY --from=certificates:1 /b /b
            RUN --mount=from=tools,target=/t --mount=source=src,target=/s make
            """
        #expect(try plan(text).images == ["certificates:1", "compiler", "tools"])
        #expect(try plan(text, target: "LINT").images == ["linter"])
        #expect(refusal { try plan(text, target: "test") }.contains("\"test\" could not be found"))
    }

    @Test(arguments: [
        ("a:$V", "a:1.2.3"), ("a:${V%.*}", "a:1.2"), ("a:${V%%.*}", "a:1"), ("a:${V#*.}", "a:2.3"),
        ("a:${V//./-}", "a:1-2-3"), ("${UNSET:-b}", "b"), ("a${V:+-v}", "a-v"), ("a:$TARGETARCH", "a:amd64"),
        ("a:${V/2/x}", "a:1.x.3"), ("a:${V##*.}", "a:3"), ("a${V#[1]}", "a1.2.3"), ("a\\$V", "a$V"), ("a'$V'", "a$V"),
        ("$GIVEN", "given"), ("a$UNDECLARED", "a"),
    ])
    func `variables in image names are expanded`(word: String, image: String) throws {
        let arguments = ["GIVEN": "given", "UNDECLARED": "x"]
        #expect(try plan("ARG V=\"1.2.3\" GIVEN=other\nFROM \(word)", arguments: arguments).images == [image])
    }

    @Test func `random edits give steps or an error with its line`() throws {
        let sample = Array(
            """
            ARG V=1
            FROM a:${V:-2} AS one
            SHELL ["sh", "-c"]
            RUN --mount=type=cache,target=/c <<-EOF
            \techo "a" \\
            EOF
            FROM one
            VOLUME ["/a", "/b"]
            COPY --from=0 /a /b
            CMD run 'it'
            """)
        var (random, accepted) = (SeededGenerator(seed: 1), 0)
        for _ in 0..<3000 {
            var text = sample
            for _ in 0..<3 { text[text.indices.randomElement(using: &random)!] = sample.randomElement(using: &random)! }
            let message = refusal { try steps(String(text)) }
            if message == "accepted" {
                accepted += 1
            } else {
                #expect(message.contains("Dockerfile"), "\(String(text))")
            }
        }
        #expect(accepted > 100)
    }
}
