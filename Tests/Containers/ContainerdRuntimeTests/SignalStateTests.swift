import FoundationEssentials
import Glibc
import HostSystem
import Logging
import Ports
import SwarmCore
import SwarmModel
import Testing

@testable import ContainerdRuntime

@Suite(.serialized, .enabled(if: getuid() == 0, "needs root"), .timeLimit(.minutes(2))) struct SignalStateTests {
    private static let none = "0000000000000000"

    /// A signal set of a process, as `/proc/PID/status` shows it.
    private static func signals(_ field: String, in status: String?) -> String? {
        status?.split(separator: "\n").first { $0.hasPrefix(field) }.map { String($0.suffix(16)) }
    }

    private static func execStatus(in id: String, _ runtime: ContainerdRuntimeService) async throws -> String {
        String(decoding: try await runtime.execute(id, ["cat", "/proc/self/status"]).output, as: UTF8.self)
    }

    /// Replaces the runtime's containerd with one that has signals blocked, as an earlier swarmd started it.
    private static func startOldContainerd(for runtime: ContainerdRuntimeService, in directory: String) async throws {
        await runtime.supervisor?.stop(everything: true)
        let process = try Program(
            "/usr/bin/env", ["--block-signal=ALRM,USR1,WINCH", "containerd", "--config", directory + "/config.toml"],
            environment: ["PATH=" + SpecificationBuilder.defaultPath]
        ).startDetached(logFile: "/dev/null").id
        try Data("\(process)\n".utf8).write(to: URL(filePath: directory + "/containerd.pid"))
    }

    @Test func `no signal is blocked or ignored in a container or an exec`() async throws {
        try await withRuntime { runtime, _ in
            let own = try await runtime.run(request(["cat", "/proc/self/status"])).output.joined(separator: "\n")
            for status in [own, try await Self.execStatus(in: runtime.sleeper(), runtime)] {
                #expect(Self.signals("SigBlk", in: status) == Self.none)
                #expect(Self.signals("SigIgn", in: status) == Self.none)
            }
        }
    }

    @Test func `after an upgrade, old containers keep running and new processes have no signal blocked`() async throws {
        try await withRuntime { runtime, configuration in
            let directory = configuration.runDirectory + "/containerd"
            try await Self.startOldContainerd(for: runtime, in: directory)
            let old = try await runtime.sleeper()
            let pid = try await runtime.inspect(old).pid
            let before = try #require(Self.signals("SigBlk", in: TextFile.read("/proc/\(pid ?? 0)/status")))
            #expect(before != Self.none)

            let upgraded = try ContainerdRuntimeService(configuration: configuration, logger: Logger(label: "test"))
            try await upgraded.start()
            let result = await Task {
                let new = try await upgraded.run(request(["cat", "/proc/self/status"]))
                #expect(new.output.contains("SigBlk:\t" + Self.none))
                try await withThrowingDiscardingTaskGroup { group in
                    for _ in 0..<5 {
                        group.addTask {
                            let status = try await Self.execStatus(in: old, upgraded)
                            #expect(Self.signals("SigBlk", in: status) == Self.none)
                        }
                    }
                }
                let info = try await upgraded.inspect(old)
                #expect(info.state == .running && info.pid == pid)

                // The next daemon has no reason to restart containerd.
                let containerd = TextFile.read(directory + "/containerd.pid")
                let next = ContainerdSupervisor(
                    dataDirectory: configuration.dataDirectory, runDirectory: configuration.runDirectory,
                    logger: Logger(label: "test"))
                try await next.start()
                await next.stop(everything: false)
                #expect(TextFile.read(directory + "/containerd.pid") == containerd)
            }.result
            // The first runtime removes its container through the new containerd, which then has to end too.
            try await runtime.remove(old, force: true)
            await upgraded.shutdown(everything: true)
            try result.get()
        }
    }
}
