import FoundationEssentials
import Glibc
import HostSystem
import Logging
import Ports
import SwarmCore
import SwarmModel
import Testing

@testable import ContainerdRuntime

/// A directory with a node's own containerd, shim and runc.
private struct Installation {
    let directory: String = "/var/tmp/swarm-programs-\(getpid())-\(UInt32.random(in: 0 ... .max))"

    /// Puts a new copy of the machine's program in place, or this script, by a rename as dpkg does.
    func install(_ name: String, script: String? = nil) throws {
        let new: String = "\(directory)/\(name).new"
        let source: String = script == nil ? try #require(Program.find(name)) : directory + "/script"
        if let script { try Data("#!/bin/sh\n\(script)\n".utf8).write(to: URL(filePath: source)) }
        // A file that this process writes cannot be run while another test's child has the descriptor.
        let copy: Program = Program("/usr/bin/install", [source, new], environment: [])
        #expect(try copy.start().wait(timeout: .seconds(60), output: .keepFirst(1024)).succeeded)
        #expect(rename(new, "\(directory)/\(name)") == 0)
    }

    static func with(_ body: (ContainerdRuntimeService, Installation) async throws -> Void) async throws {
        let installation: Installation = Installation()
        try Directory.make(installation.directory)
        defer { try? FileManager.default.removeItem(atPath: installation.directory) }
        for name in ["containerd", "containerd-shim-runc-v2", "runc"] { try installation.install(name) }
        try await withRuntime(programDirectories: [installation.directory]) { runtime, _ in
            try await body(runtime, installation)
        }
    }
}

@Suite(.serialized, .enabled(if: getuid() == 0, "needs root")) struct ProgramUpgradeTests {
    @Test func `containerd is replaced under requests, and every exit keeps its status`() async throws {
        try await Installation.with { runtime, installation in
            let sleeper: String = try await runtime.sleeper()
            let pid: Int? = await runtime.table[sleeper].pid
            // It ends as soon as the old containerd has.
            let gone: String = installation.directory + "/gone"
            let last: ContainerRequest = request(["sh", "-c", "until [ -e /d/gone ]; do sleep 0.02; done; exit 7"]) {
                $0.mounts = [Mount(type: "bind", source: installation.directory, target: "/d")]
            }
            try await runtime.create(last)
            _ = try await runtime.start(last.id)
            let real: String = try #require(Program.find("containerd"))
            try await withThrowingTaskGroup(of: Void.self) { group in
                for status in [0, 3] {
                    group.addTask {
                        for _ in 0..<6 {
                            let command = ["sh", "-c", "exit \(status)"]
                            let ran = try await runtime.run(request(command))
                            let executed = try await runtime.execute(sleeper, command)
                            #expect(ran.code == status && executed.code == status)
                        }
                    }
                }
                try installation.install(
                    "containerd",
                    script: #"[ "$1" = --version ] || { : >\#(gone); /bin/sleep 1; }; exec \#(real) "$@""#)
                try await group.waitForAll()
            }
            #expect(await runtime.condition(afterTrial: true) == RuntimeCondition())
            #expect(await runtime.supervisor?.program == ProgramFile(installation.directory + "/containerd"))
            #expect(await eventually { (try? await runtime.inspect(last.id).state) == .exited })
            #expect(try await runtime.inspect(last.id).exitCode == 7)
            #expect(await runtime.table[sleeper].pid == pid)
        }
    }

    @Test(arguments: ["exit 127", #"[ "$1" = --version ] && echo containerd v99.0.0"#, "echo containerd v1.0.0"])
    func `a containerd that is broken, does not come up or is older leaves the node working`(script: String)
        async throws
    {
        try await Installation.with { runtime, installation in
            let sleeper: String = try await runtime.sleeper()
            let before: ProgramFile? = await runtime.supervisor?.program
            try installation.install("containerd", script: script)
            #expect(try await runtime.run(request(["true"])).code == 0)
            let condition: RuntimeCondition = await runtime.condition(afterTrial: false)
            #expect(condition.notice != nil && condition.fault == nil)
            #expect(await runtime.supervisor?.program == before)
            #expect(try await runtime.execute(sleeper, ["true"]).code == 0)
        }
    }

    @Test(arguments: ["runc", "containerd-shim-runc-v2"])
    func `a node without a working program says so, and a start waits for the rest of the upgrade`(name: String)
        async throws
    {
        try await Installation.with { runtime, installation in
            try installation.install(name, script: "exit 1")
            async let waiting = runtime.run(request(["true"])).code
            #expect(await eventually(within: .seconds(25)) { await runtime.condition(afterTrial: false).fault != nil })
            try installation.install(name)
            #expect(try await waiting == 0)
            #expect(await runtime.condition(afterTrial: false) == RuntimeCondition())
        }
    }

    /// As runc 1.3.3 in LXC (runc#4972). The shim runs it in the container's bundle.
    @Test func `a runc that fails only on a default kernel setting is noticed`() async throws {
        try await Installation.with { runtime, installation in
            let real: String = try #require(Program.find("runc"))
            let refusal = #"case "$*" in *" create "*) ! /bin/grep -q unprivileged_port config.json || exit; esac"#
            try installation.install("runc", script: #"\#(refusal); exec \#(real) "$@""#)
            #expect(await runtime.condition(afterTrial: true).fault != nil)
        }
    }
}

@Suite struct UpgradeRuleTests {
    @Test(arguments: [
        ("containerd github.com/containerd/containerd 1.6.20~ds1 1.6.20~ds1-1+deb12u1", "1.6.20"),
        ("containerd github.com/containerd/containerd/v2 v2.1.9 5f3c", "2.1.9"),
        ("containerd containerd.io 1.7.27 05044ec0", "1.7.27"), ("containerd", nil),
    ])
    func `a version is read from each distribution's text`(output: String, version: String?) {
        #expect(ProgramVersion(output: output)?.description == version)
    }

    @Test func `the gate lets calls end, holds new ones back, and cuts a transfer only by force`() async throws {
        let gate: CallGate = CallGate()
        try await gate.enter(.transfer, timeout: nil)
        try await gate.enter(.resumable, timeout: nil)
        #expect(await !gate.close(isForced: false))
        #expect(await gate.close(isForced: true))
        let held: Task<Void, any Error> = Task { try await gate.enter(.short, timeout: nil) }
        held.cancel()
        await #expect(throws: CancellationError.self) { try await held.value }
        gate.open()
        gate.leave(.transfer)
        #expect(await gate.close(isForced: false))
    }

    @Test(
        arguments: [
            (.full, false, "crun"), (.lacksReadOnlyMounts(""), false, "runc"), (.unsuitable(""), false, "runc"),
            (.unsuitable(""), true, "crun"),
        ] as [(CrunFitness, Bool, String)])
    func `runc stands in for a crun that nobody chose`(crun: CrunFitness, isChosen: Bool, name: String) throws {
        var configuration: RuntimeConfiguration = RuntimeConfiguration(dataDirectory: "", runDirectory: "")
        configuration.runtimes.chosenName = isChosen ? "crun" : nil
        configuration.runtimes.useCrun(at: "/usr/bin/crun")
        #expect(try configuration.runtime(named: nil, crun: crun, hasReadOnlyMount: true).name == name)
    }
}
