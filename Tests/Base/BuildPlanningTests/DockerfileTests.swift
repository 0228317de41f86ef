import SwarmCore
import Testing

@testable import BuildPlanning

func plan(_ text: String, arguments: [String: String] = [:], target: String? = nil) throws -> BuildPlan {
    try BuildPlan(Dockerfile(text), arguments: arguments, target: target, architecture: "amd64")
}

/// The error's message, or "accepted".
func refusal(_ body: () throws -> Any) -> String {
    do { _ = try body() } catch { return (error as? SwarmError)?.message ?? "\(error)" }
    return "accepted"
}

struct DockerfileTests {
    @Test func `continued lines are joined across comments, and keep their first line number`() throws {
        let file = try Dockerfile("\u{FEFF}# note\r\nfrom a\r\n\r\nRUN one \\\r\n  # note\r\n  two\r\n")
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
    }

    @Test(arguments: [
        ("", "no FROM instruction"),
        ("RUN a", "line 1: RUN: only ARG may come before"),
        ("FROM a\nRUM b", "line 2: unknown instruction: RUM"),
        ("FROM a\nCOPY", "line 2: COPY: it needs an argument"),
        ("FROM a\nRUN <<EOF\nb", "no closing line EOF"),
        ("FROM a AS b\nFROM a AS B", "invalid or already used"),
        ("FROM $BASE", "give its ARG a value"),
        ("FROM ${BASE", "unknown modifier"),
        ("FROM --platform=linux/arm64 a", "builds for linux/amd64 only"),
        ("FROM a\nCOPY --from=later x y\nFROM a AS later\nCOPY --from=1 x y", "1 is not an earlier stage"),
        ("FROM a\nCOPY --chmod=+x x y", "use an octal mode"),
        ("FROM a\nRUN --security=insecure b", "the flag --security is not supported"),
        ("FROM a\n" + String(repeating: "USER b\n", count: 2000), "at most 2000 instructions"),
    ])
    func `a bad Dockerfile is refused with the reason`(text: String, reason: String) {
        let message = refusal { try plan(text) }
        #expect(message.contains(reason), "\(message)")
    }

    @Test func `a target needs only its own images`() throws {
        let text = """
            FROM compiler AS build
            FROM linter AS lint
            FROM scratch AS app
            COPY --from=build /a /a
            COPY --from=certificates:1 /b /b
            RUN --mount=from=tools,target=/t --mount=source=src,target=/s make
            """
        #expect(try plan(text).images == ["certificates:1", "compiler", "tools"])
        #expect(try plan(text).mountedPaths == ["src"])
        #expect(try plan(text, target: "LINT").images == ["linter"])
        #expect(refusal { try plan(text, target: "test") }.contains("\"test\" could not be found"))
    }

    @Test(arguments: [
        ("a:$V", "a:1.2.3"), ("a:${V%.*}", "a:1.2"), ("a:${V%%.*}", "a:1"), ("a:${V#*.}", "a:2.3"),
        ("a:${V//./-}", "a:1-2-3"), ("${UNSET:-b}", "b"), ("a${V:+-v}", "a-v"), ("a:$TARGETARCH", "a:amd64"),
        ("$GIVEN", "given"), ("a$UNDECLARED", "a"),
    ])
    func `variables in image names are expanded`(word: String, image: String) throws {
        let arguments = ["GIVEN": "given", "UNDECLARED": "x"]
        #expect(try plan("ARG V=\"1.2.3\" GIVEN=other\nFROM \(word)", arguments: arguments).images == [image])
    }

    @Test func `random edits give a plan or an error, and buildah's file parses again`() throws {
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
        for _ in 0..<2000 {
            var text = sample
            for _ in 0..<3 { text[text.indices.randomElement(using: &random)!] = sample.randomElement(using: &random)! }
            guard let plan = try? plan(String(text)) else { continue }
            var inputs = BuildahFile.Inputs()
            for image in plan.images { inputs.images[image] = "id" }
            guard let file = try? BuildahFile(plan, stage: plan.target, inputs) else { continue }
            #expect(try BuildPlanningTests.plan(file.text).images.allSatisfy { $0 == "id" }, "\(String(text))")
            accepted += 1
        }
        #expect(accepted > 100)
    }
}
