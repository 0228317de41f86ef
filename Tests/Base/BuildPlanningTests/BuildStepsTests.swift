import SwarmCore
import Testing

@testable import BuildPlanning

/// What only the plan shows. The Dockerfiles in `ClusterTests` compare whole images with BuildKit's.
struct BuildStepsTests {
    private func run(_ text: String, arguments: [String: String] = [:], base: String = "{}") throws -> RunStep {
        let action = try steps(text, arguments: arguments, base: base).stages.last?.steps.last?.action
        guard case .run(let run) = action else { throw SwarmError(.internal, "the last step is no RUN") }
        return run
    }

    @Test func `a stage inherits arguments, and the later of ARG and ENV wins`() throws {
        let text = "FROM a AS base\nARG URL\nENV MODE=development\nARG LATE=1\nFROM base\nARG MODE\nENV LATE=2\nRUN x"
        let arguments = ["URL": "api", "MODE": "production", "LATE": "3"]
        #expect(
            try run(text, arguments: arguments).variables.filter { $0.key != "PATH" }
                == ["URL": "api", "MODE": "production", "LATE": "2"])
        let image = try steps(text, arguments: arguments).stages.last?.configuration
        #expect(image?.environment.dropFirst() == ["MODE=development", "LATE=2"])
    }

    @Test func `what has no effect, or another one than in BuildKit, gets a warning`() throws {
        let found = try steps("FROM a\r\nRUN <<E\r\nx\r\nE\r\n", arguments: ["TYPO": "1", "http_proxy": "p"]).warnings
        #expect(found.count == 2 && found[0].contains("line 2") && found[1].hasSuffix("build arguments TYPO"))
    }

    @Test func `mounts get absolute targets and BuildKit's defaults`() throws {
        let mounts = try run(
            "FROM a\nWORKDIR /app\nARG T=cache\nRUN --mount=target=.,src=../x --mount=type=$T,target=out "
                + "--mount=type=secret,id=npm --mount=type=secret,id=key,env=KEY x"
        ).mounts
        #expect(mounts.map(\.target) == ["/app", "/app/out", "/run/secrets/npm", ""])
        #expect(mounts.map(\.isWritable) == [false, true, false, false])
        #expect(mounts[0].source == "/x")
    }

    @Test func `the triggers of a base come first, may name images, and are not passed on`() throws {
        let base = #"{"config": {"OnBuild": ["COPY --from=tools /t /t"], "Hostname": "h"}}"#
        let known = ["a": try ImageDocument(Array(base.utf8))]
        #expect(try plan("\nFROM a").needs(known).images == ["a": 2, "tools": 2])
        let stage = try #require(steps("FROM a\nUSER b", base: base).stages.last)
        #expect(stage.steps.map(\.text) == ["FROM a", "COPY --from=tools /t /t", "USER b"])
        let encoded = String(decoding: stage.configuration.encoded, as: UTF8.self)
        #expect(!encoded.contains("OnBuild") && !encoded.contains("Hostname"))
    }

    @Test func `a trigger has no more rights than an instruction`() {
        let base = #"{"config": {"OnBuild": ["RUN --mount=source=..,target=/up x"]}}"#
        let rights = BuildRights(usesHostNetwork: false, forbidsHostPaths: true)
        #expect(refusal { try steps("FROM a", base: base, rights: rights) }.contains("ONBUILD RUN: [host-path]"))
    }

    @Test func `the history names as many layers as the image has`() throws {
        var image = try ImageDocument(Array(#"{"rootfs": {"diff_ids": ["1", "2"]}, "history": [{}]}"#.utf8))
        image.record(
            [.init("RUN x", time: "then", hasLayer: true), .init("USER b", time: nil, hasLayer: false)],
            diffIDs: ["1", "2", "3"])
        let history = try JSONValue(parsing: image.encoded)["history"]?.elements
        #expect(history?.map { $0["empty_layer"] == nil } == [true, true, true, false])
        #expect(image.created == "then")
    }

    @Test(
        arguments: [
            ("750", 0o644, false, 0o750), ("+x", 0o600, false, 0o711), ("u=rwX,go=rX", 0o600, false, 0o644),
            ("u=rwX,go=rX", 0o700, false, 0o755), ("a+X", 0o600, true, 0o711), ("g=u,o-r", 0o704, false, 0o770),
            ("u+s-w", 0o755, false, 0o4555), ("+t", 0o777, true, 0o1777),
        ] as [(String, UInt32, Bool, UInt32)])
    func `a mode applies as with chmod`(text: String, before: UInt32, isFolder: Bool, after: UInt32) throws {
        #expect(try FileMode(text).applied(to: before, isFolder: isFolder) == after)
    }
}
