import FoundationEssentials
import Glibc
import HostSystem
import SwarmCore
import Testing

@Suite(.timeLimit(.minutes(1))) struct ProgramTests {
    private static func shell(_ script: String) -> Program {
        Program("/bin/sh", ["-c", script], environment: ["PATH=" + Program.systemPath])
    }

    private static func run(
        _ program: Program, timeout: Duration = .seconds(30), output: ChildProcess.OutputLimit = .killAbove(1 << 20)
    ) throws -> ChildProcess.Outcome {
        try program.start().wait(timeout: timeout, output: output)
    }

    @Test func `a program gets its name, input and environment, and reports its status`() throws {
        var program = Program("/bin/sh", ["-c", "echo $0 $A$HOME; /bin/cat; exit 3"], environment: ["A=b"])
        (program.name, program.input) = ("name", .bytes(Array("input".utf8)))
        let outcome = try Self.run(program)
        #expect(outcome.text == "name b\ninput")
        #expect(outcome.status == 3 << 8 && !outcome.succeeded)
    }

    @Test func `without an environment, the caller's is used, also to find the program`() throws {
        let path = try #require(ProcessInfo.processInfo.environment["PATH"])
        #expect(try Self.run(Program("printenv", ["PATH"], environment: nil)).text == path + "\n")
    }

    @Test func `errors follow the output unless they have a place of their own`() throws {
        var program = Self.shell("echo out; echo error >&2")
        #expect(try Self.run(program).text == "out\nerror\n")
        program.errors = .null
        #expect(try Self.run(program).text == "out\n")
        (program.output, program.errors) = (.null, .captured)
        #expect(try Self.run(program).text == "error\n")
    }

    @Test func `a failure to start has its reason`() {
        let missing = Program("/nonexistent", [], environment: [])
        #expect(#expect(throws: Program.StartFailure.self) { try missing.start() }?.code == ENOENT)
        let error = #expect(throws: SwarmError.self) { try missing.startDetached(logFile: "/dev/null") }
        #expect(error?.message == "cannot start /nonexistent: no such file or directory")
        var program = Self.shell("cat")
        program.input = .bytes([UInt8](repeating: 0, count: 4 << 20))
        #expect(#expect(throws: Program.StartFailure.self) { try program.start() }?.code == E2BIG)
    }

    @Test func `only absolute directories are searched`() {
        #expect(Program.find("sh", in: ["/nonexistent", "/bin"]) == "/bin/sh")
        #expect(Program.find("sh", in: [String(repeating: "../", count: 30) + "bin"]) == nil)
    }

    @Test(arguments: ["exec sleep 600", "exec sleep 600 >&- 2>&-", "exec yes"])
    func `a program is killed at the timeout`(script: String) throws {
        let outcome = try Self.run(Self.shell(script), timeout: .milliseconds(100), output: .keepLast(10))
        #expect(outcome.exceeded == .time && outcome.status == SIGKILL)
    }

    @Test func `output is bounded in the way that the caller chooses`() throws {
        #expect(try Self.run(Self.shell("exec yes")).exceeded == .output)
        #expect(try Self.run(Self.shell("printf abc"), output: .killAbove(3)).succeeded)
        #expect(try Self.run(Self.shell("printf abcd"), output: .killAbove(3)).exceeded == .output)
        let first = try Self.run(Self.shell("seq 100000"), output: .keepFirst(4))
        #expect(first.succeeded && first.text == "1\n2\n")
        #expect(try Self.run(Self.shell("seq 100000"), output: .keepLast(7)).text == "100000\n")
    }

    @Test func `a descendant that keeps the pipe does not hold up the caller`() throws {
        let outcome = try Self.run(Self.shell("sleep 50 & echo $!"))
        let descendant = try #require(Int32(outcome.text.dropLast()))
        #expect(outcome.succeeded)
        #expect(kill(descendant, SIGKILL) == 0)
    }

    @Test func `output can be read as it comes, and the program killed`() throws {
        let child = try Self.shell("echo ready; exec sleep 600").start()
        #expect(child.read() == Array("ready\n".utf8))
        child.kill()
        #expect(child.read().isEmpty)
        #expect(child.wait(timeout: nil, output: .keepFirst(0)).status == SIGKILL)
    }

    @Test(arguments: [false, true])
    func `descriptors and ignored signals are inherited only on request`(inherits: Bool) throws {
        let descriptor = fcntl(STDERR_FILENO, F_DUPFD, 100)
        defer { close(descriptor) }
        var program = Self.shell("test -e /proc/self/fd/\(descriptor)")
        program.inheritsShellState = inherits
        #expect(try Self.run(program).succeeded == inherits)

        // Ignoring this signal is its default action, so other tests are not affected.
        signal(SIGURG, SIG_IGN)
        program = Program("grep", ["SigIgn", "/proc/self/status"], environment: [])
        program.inheritsShellState = inherits
        let ignored = try #require(UInt64(try Self.run(program).text.dropLast().suffix(16), radix: 16))
        #expect(inherits ? ignored & (1 << (SIGURG - 1)) != 0 : ignored == 0)
    }

    @Test(arguments: [false, true]) func `no signal is blocked, except interrupts on request`(blocks: Bool) throws {
        var program = Program("grep", ["SigBlk", "/proc/self/status"], environment: [])
        program.blocksInterrupts = blocks
        #expect(try Self.run(program).text == "SigBlk:\t000000000000000\(blocks ? 6 : 0)\n")
    }

    @Test func `a detached program leads a session and appends to a private log`() throws {
        let log = "/tmp/program-tests-\(UUID())"
        defer { unlink(log) }
        var expected = ""
        for _ in 0..<2 {
            let child = try Self.shell("cut -d' ' -f6 /proc/$$/stat; echo error >&2").startDetached(logFile: log)
            #expect(child.wait(timeout: .seconds(30), output: .keepFirst(0)).succeeded)
            expected += "\(child.id)\nerror\n"
        }
        #expect(try String(contentsOfFile: log, encoding: .utf8) == expected)
        #expect(try FileManager.default.attributesOfItem(atPath: log)[.posixPermissions] as? UInt == 0o600)
    }
}
