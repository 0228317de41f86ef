import HostSystem
import Testing

@Suite struct ProcessGroupTests {
    private func shell(_ script: String) -> Program {
        Program("/bin/sh", ["-c", script], environment: ["PATH=" + Program.systemPath])
    }

    /// A process that has ended has no command line, even before it is reaped.
    private func hasEnded(_ line: [UInt8]) -> Bool {
        SystemFile.text("/proc/\(String(decoding: line.dropLast(), as: UTF8.self))/cmdline").isEmpty
    }

    @Test func `errors come separately, and no output is lost at the exit`() async throws {
        var program = shell("echo failed >&2; head -c 300000 /dev/zero; exit 3")
        program.errors = .capturedSeparately
        let group = ProcessGroup()
        try await group.start(program)
        var count = 0
        var errors: [UInt8] = []
        while let bytes = await group.next() {
            count += bytes.output.count
            errors += bytes.errors
        }
        #expect(count == 300_000 && errors == Array("failed\n".utf8))
        #expect(await group.wait() == .exited(3))
    }

    @Test(arguments: [false, true])
    func `the whole group ends with its leader or a cancellation`(cancels: Bool) async throws {
        let group = ProcessGroup()
        try await group.start(shell("sleep 600 & echo $!" + (cancels ? "; wait" : "")))
        let child = try #require(await group.next()?.output)
        if cancels { group.cancel() }
        #expect(await group.wait() == (cancels ? .cancelled : .exited(0)))
        #expect(hasEnded(child))
    }

    @Test func `a cancelled group starts nothing`() async throws {
        let group = ProcessGroup()
        group.cancel()
        #expect(try await group.start(shell("true")) == nil)
        #expect(await group.wait() == .cancelled)
    }

    @Test func `an idle program stalls`() async throws {
        let group = ProcessGroup(stallLimit: ProcessGroup.StallLimit(.milliseconds(100)))
        try await group.start(shell("sleep 600"))
        #expect(await group.wait() == .stalled(for: .milliseconds(100)))
    }
}
