import FoundationEssentials
import Glibc
import Ports
import SwarmCore
import SwarmModel
import Testing

@testable import ContainerdRuntime

/// Real containers under two wrappers of runc that log their calls. `apart` hides its state, as a sandbox does.
@Suite(.serialized, .enabled(if: getuid() == 0, "needs root"), .timeLimit(.minutes(2))) struct OtherRuntimeTests {
    private let scratch: ScratchDirectory
    private var runtimes = NodeRuntimes()

    init() throws {
        scratch = try ScratchDirectory()
        let commands: [String: String] = [
            "marked": "exec runc", "apart": "[ \"$1\" = --root ] && shift 2\nexec runc --root \(scratch.path)/state",
        ]
        for (name, command) in commands {
            let path: String = "\(scratch.path)/\(name)"
            try Data("#!/bin/sh\necho \"$*\" >>\(path).log\n\(command) \"$@\"\n".utf8).write(to: URL(filePath: path))
            chmod(path, 0o755)
            runtimes.added.append(try #require(NodeRuntimes.Runtime("\(name)=\(path)")))
        }
        runtimes.added.append(try #require(NodeRuntimes.Runtime("absent=\(scratch.path)/absent")))
    }

    private func sleeper(_ runtime: String?, isStandalone: Bool = false) -> ContainerRequest {
        var (asked, host) = (request(["sleep", "1000"]), HostSettings())
        host.runtime = runtime
        if isStandalone { asked.standalone = StandaloneContainer() } else { asked.taskHost = host }
        asked.standalone?.host = host
        return asked
    }

    private func calls(_ verb: String, of runtime: String) -> Int {
        (TextFile.read("\(scratch.path)/\(runtime).log") ?? "").split(whereSeparator: \.isWhitespace)
            .count { $0 == verb }
    }

    @Test func `an unknown or uninstalled runtime is refused and leaves nothing`() async throws {
        try await withRuntime(runtimes: runtimes) { runtime, _ in
            for (name, words) in [("runsc", "invalid runtime name: runsc"), ("absent", "not an executable")] {
                let error = await #expect(throws: SwarmError.self) { try await runtime.create(sleeper(name)) }
                #expect(error?.code == .invalidArgument && error?.message.contains(words) == true)
            }
            let left: [ContainerInfo] = try await runtime.containers()
            #expect(left.isEmpty)
        }
    }

    @Test func `the default applies unless a container chooses, and a choice is restricted`() async throws {
        var runtimes: NodeRuntimes = runtimes
        runtimes.chosenName = "marked"
        try await withRuntime(runtimes: runtimes) { runtime, _ in
            let (plain, chosen) = (sleeper(nil), sleeper("runc"))
            for asked in [plain, chosen] { try await runtime.create(asked) }
            let (first, second) = (try await runtime.inspect(plain.id), try await runtime.inspect(chosen.id))
            #expect(first.runtime == "marked" && first.isRuntimeAllowed)
            #expect(second.runtime == "runc" && !second.isRuntimeAllowed)
            #expect(calls("create", of: "marked") == 1)
        }
    }

    @Test func `a container keeps its runtime after the node has dropped it`() async throws {
        try await withRuntime(runtimes: runtimes) { runtime, configuration in
            let asked: ContainerRequest = sleeper("marked", isStandalone: true)
            try await runtime.create(asked)
            _ = try await runtime.start(asked.id)
            var changed: RuntimeConfiguration = configuration
            changed.runtimes = NodeRuntimes()
            try await withHeir(changed) { heir in
                #expect(try await heir.text(asked.id, "echo hi") == "hi\n")
                try await heir.pause(asked.id)
                try await heir.unpause(asked.id)
                #expect(try await heir.inspect(asked.id).runtime == "marked")
                #expect(await !heir.isSandboxed(asked.id))
            }
            #expect(["create", "start", "exec", "pause"].allSatisfy { calls($0, of: "marked") == 1 })
        }
    }

    @Test func `a sandbox is found without its runtime's files, and its files can be reached`() async throws {
        try await withRuntime(runtimes: runtimes) { runtime, _ in
            var asked: ContainerRequest = sleeper("apart")
            asked.spec.mounts = [Mount(type: "volume", source: "data", target: "/data")]
            try await runtime.create(asked)
            #expect(await runtime.runc.state(of: asked.id, wasStarted: false) == .created)
            let pid: Int = try await runtime.start(asked.id)
            #expect(await runtime.runc.state(of: asked.id, wasStarted: true) == .running(pid: pid))
            #expect(await runtime.isSandboxed(asked.id))
            _ = try await runtime.text(asked.id, "touch /tmp/new /data/kept")
            for path in ["/tmp/new", "/data/kept"] { _ = try await runtime.pathStatus(asked.id, path) }
            #expect(try await runtime.text(asked.id, "id -u") { $0.user = "web" } == "1000\n")

            var guest: ContainerRequest = sleeper(nil, isStandalone: true)
            guest.standalone?.host?.pidMode = "container:" + asked.id
            try await runtime.create(guest)
            let error = await #expect(throws: SwarmError.self) { _ = try await runtime.start(guest.id) }
            #expect(error?.message.contains("it runs in a sandbox") == true)
        }
    }
}
