import ContainerdAPI
import FoundationEssentials
import GRPCCore
import Glibc
import Logging
import Ports
import SwarmCore
import SwarmModel
import SwiftProtobuf
import Testing

@testable import ContainerdRuntime

/// Real containers, while containerd, a shim or a record cannot tell their state.
@Suite(.serialized, .enabled(if: getuid() == 0, "needs root"), .timeLimit(.minutes(2))) struct UnknownStateTests {
    private func containerdPID(_ configuration: RuntimeConfiguration) throws -> pid_t {
        let text: String = TextFile.read(configuration.runDirectory + "/containerd/containerd.pid") ?? ""
        return try #require(pid_t(text.filter(\.isNumber)))
    }

    @Test func `containers whose shims do not answer are adopted as they are`() async throws {
        try await withRuntime { runtime, configuration in
            let (running, paused): (String, String) = (try await runtime.sleeper(), try await runtime.sleeper())
            let created: ContainerRequest = request(["sleep", "1000"])
            try await runtime.create(created)
            try await runtime.pause(paused)
            let before: [ContainerInfo] = try await runtime.containers()
            let stopped: [ShimProcess] = [running, paused, created.id].flatMap(shims)
            for shim in stopped { kill(shim.pid, SIGSTOP) }
            defer { for shim in stopped { kill(shim.pid, SIGCONT) } }
            try await withHeir(configuration) { heir in
                let after: [ContainerInfo] = try await heir.containers()
                #expect(after.map(\.state) == before.map(\.state) && after.map(\.pid) == before.map(\.pid))
            }
        }
    }

    @Test func `an exit behind a silent shim is recorded with its real status`() async throws {
        try await withRuntime { runtime, configuration in
            let id: String = try await runtime.sleeper {
                $0.args = ["sh", "-c", "until [ -f /tmp/end ]; do sleep 0.05; done; exit 3"]
            }
            let (pid, shim) = (try #require(try await runtime.inspect(id).pid), try #require(shims(id).first).pid)
            await runtime.keepTask(of: id)
            kill(shim, SIGSTOP)
            defer { kill(shim, SIGCONT) }
            close(creat("/proc/\(pid)/root/tmp/end", 0o600))
            #expect(await eventually { !ContainerProcess(pid: pid, containerID: id).isAlive })
            try await withHeir(configuration) { heir in
                kill(shim, SIGCONT)
                let code: Int = try await heir.wait(id, for: .notRunning)
                #expect(code == 3)
            }
        }
    }

    @Test func `a shim that waits for a dead daemon's check is released`() async throws {
        try await withRuntime { runtime, configuration in
            let id: String = try await runtime.sleeper()
            let pipe: String = await runtime.pipeDirectory(of: id) + "/check-old-stdout"
            mkfifo(pipe, 0o600)
            let process: OCISpecification.Process = try await runtime.execProcess(
                ExecRequest(command: ["sleep", "77"]), in: runtime.table.record(of: id), hostPID: nil)
            _ = try await runtime.client.tasks.exec(
                .with {
                    ($0.containerID, $0.execID, $0.stdout, $0.stderr) = (id, "old", pipe, pipe)
                    $0.spec.value = Data(try ImageService.encode(process))
                })
            Task { try await runtime.client.startProcess(id, execID: "old") }
            #expect(await eventually { (try? await runtime.processes(id).map(\.command).contains("sleep 77")) == true })
            try await withHeir(configuration) { heir in
                let outcome: CheckOutcome = await heir.runCheck(["true"], in: id, timeout: .seconds(30))
                #expect(outcome == .exited(CommandResult(exitCode: 0, output: "")))
            }
        }
    }

    @Test func `a hung containerd is restarted, and fails no check`() async throws {
        try await withRuntime { runtime, configuration in
            let id: String = try await runtime.sleeper {
                $0.healthcheck = HealthConfig(
                    test: ["CMD", "sleep", "0.1"], interval: 10_000_000, timeout: 2_000_000_000, retries: 1)
            }
            #expect(await eventually { (try? await runtime.inspect(id).health) == .healthy })
            let hung: pid_t = try containerdPID(configuration)
            kill(hung, SIGSTOP)
            let monitor: ContainerdMonitor = await ContainerdMonitor(
                client: runtime.client, supervisor: runtime.supervisor, logger: Logger(label: "monitor"))
            let running: Task<Void, Never> = Task { await monitor.run(tick: .milliseconds(170)) }
            defer { running.cancel() }
            #expect(await eventually { await !monitor.isResponsive })
            let noticed: Timestamp = ContainerdRuntimeService.wallTime()
            var codes: Set<Int> = []
            let isCheckedAgain: Bool = await eventually(within: .seconds(60)) {
                let checks: [HealthCheck] = (try? await runtime.inspect(id).healthChecks) ?? []
                codes.formUnion(checks.map(\.exitCode))
                return await monitor.isResponsive && checks.contains { $0.start > noticed }
            }
            #expect(isCheckedAgain && codes == [0])
            #expect(try containerdPID(configuration) != hung)
        }
    }

    @Test func `a missing program is the container's fault, and a full disk is not`() async throws {
        try await withRuntime { runtime, _ in
            let id: String = try await runtime.sleeper()
            for program in ["missing", "/missing", "/etc/passwd"] {
                let outcome: CheckOutcome = await runtime.runCheck([program], in: id, timeout: .seconds(30))
                if case .cannotStart = outcome {} else { Issue.record("\(program): \(outcome)") }
            }
        }
        for text in ["OCI runtime exec failed: write /tmp/runc-process1: no space left on device", "ttrpc: closed"] {
            let error: SwarmError = SwarmError(RPCError(code: .unknown, message: text), in: "Tasks.Start")
            #expect(CheckOutcome(failure: error) == .unknown(error.description))
        }
    }

    @Test func `a container that containerd has lost is kept, and can be stopped`() async throws {
        try await withRuntime { runtime, configuration in
            let asked: ContainerRequest = request(["sleep", "1000"])
            try await runtime.create(asked)
            // As if the previous daemon's call arrived late.
            let pid: Int = try await runtime.client.startProcess(asked.id)
            #expect(try await runtime.start(asked.id) == pid)
            // containerd forgets a task whose shim program it cannot find.
            let bundle: String = configuration.runDirectory + "/containerd/io.containerd.runtime.v2.task/swarm/"
            try Data("/missing".utf8).write(to: URL(filePath: bundle + asked.id + "/shim-binary-path"))
            defer { for shim in shims(asked.id) { shim.end() } }
            kill(try containerdPID(configuration), SIGKILL)
            #expect(await eventually { (try? await runtime.containerdTasks()) == [] })
            try await withHeir(configuration) { heir in
                #expect(try await heir.inspect(asked.id).pid == pid)
                try await heir.stop(asked.id, signal: nil, gracePeriod: .seconds(1))
                #expect(!ContainerProcess(pid: pid, containerID: asked.id).isAlive)
                await heir.forget(asked.id)
                await heir.removeOrphanedControlGroups(olderThan: .zero)
            }
        }
    }

    @Test func `damaged files cost no container`() async throws {
        try await withRuntime { runtime, configuration in
            let (running, stopped): (String, String) = (try await runtime.sleeper(), try await runtime.sleeper())
            try await runtime.kill(stopped, signal: "KILL")
            _ = try await runtime.wait(stopped, for: .notRunning)
            for id in [running, stopped] {
                #expect(truncate(configuration.dataDirectory + "/containers/\(id)/record.json", 9) == 0)
            }
            let containerd: pid_t = try containerdPID(configuration)
            for file in ["/private/\(stopped)/backup.json", "/containerd/containerd.pid"] {
                #expect(unlink(configuration.runDirectory + file) == 0)
            }
            try await withHeir(configuration) { heir in
                let states: [ContainerState] = try await heir.containers().map(\.state)
                #expect(states == [.running])
            }
            #expect(try await runtime.client.snapshotMounts(of: stopped) != [])
            #expect(try containerdPID(configuration) == containerd)
        }
    }
}
