import Glibc
import HostSystem
import SwarmCore
import SwarmModel
import Synchronization
import Testing

import VolumeEngines

/// A directory with `source` and `outside` in it. Scripts run there.
private final class Scratch: Sendable {
    let path: String = "/tmp/swarmd-rsync-\(UInt64.random(in: 0...UInt64.max))"
    var source: String { path + "/source" }
    var target: String { path + "/target" }

    init(_ script: String = "") throws {
        mkdir(path, 0o700)
        try run("mkdir source outside; echo secret > outside/file\n" + script)
    }

    deinit { _ = try? run("umount -q target source/mounted || true; rm -rf \"$PWD\"") }

    @discardableResult func run(_ script: String) throws -> String {
        let program = Program("/bin/sh", ["-ec", "cd \"$0\"\n" + script, path], environment: nil)
        let outcome: ChildProcess.Outcome = try program.start().wait(timeout: .seconds(60), output: .keepLast(1 << 16))
        guard outcome.succeeded else { throw SwarmError(.internal, script, cause: outcome.text) }
        return outcome.text
    }

    /// Everything that must arrive, as text.
    func listing(_ directory: String) throws -> String {
        try run(
            """
            cd \(directory); find . -printf '%p %y %U:%G %m %n %T@ %l\\n' | sort; find . -type f -exec cksum {} + | sort
            """)
    }

    func copy(
        _ pass: Rsync.Pass, isRemote: Bool, inPlace: Bool = false,
        progress: @escaping @Sendable (VolumeProgress) -> Void = { _ in }
    ) async throws {
        var rsync: Rsync = try Rsync()
        rsync.writesInPlace = inPlace
        let (ends, bytes) = (SocketPair(), try await rsync.measure(source, for: pass)?.bytes)
        guard isRemote else { return try await rsync.copy(source, to: target, pass, bytes: bytes, progress: progress) }
        async let sent: Void = Rsync().send(source, pass, over: ends.link(0))
        try await rsync.receive(into: target, pass, bytes: bytes, over: ends.link(1), progress: progress)
        try await sent
        withExtendedLifetime(ends) {}
    }
}

private final class SocketPair: Sendable {
    let ends: [Int32]

    init() {
        var ends: [Int32] = [-1, -1]
        socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends)
        self.ends = ends
    }

    deinit { for end in ends { close(end) } }

    func link(_ index: Int) -> Rsync.Link { Rsync.Link(descriptor: ends[index]) }
}

private func failure(of body: () async throws -> Void) async -> SwarmError? {
    do { try await body() } catch { return error as? SwarmError }
    return nil
}

@Suite(.serialized, .timeLimit(.minutes(2)), .enabled(if: geteuid() == 0, "mounts and owners need root"))
struct RsyncTests {
    @Test(arguments: [false, true]) func `all metadata arrives, and deleted files go`(isRemote: Bool) async throws {
        let scratch = try Scratch(
            """
            cd source; mkdir -p a/b; echo one > a/file; ln a/file hard; ln -s a/file soft; mkfifo fifo; echo x > gone
            echo x > program; echo x > '-odd: *name'; truncate -s 32M sparse; echo end >> sparse
            chown -h 1234:5678 a/file soft; chmod 4750 a/file; chown 70:71 .; chmod 2710 .
            """)
        try scratch.run(
            """
            python3 -c 'import os
            acl = "02000000 01000600ffffffff 0200040063000000 04000400ffffffff 10000400ffffffff 20000000ffffffff"
            os.setxattr("source/program", "system.posix_acl_access", bytes.fromhex(acl))
            os.setxattr("source/program", "security.capability", bytes.fromhex("0100000200040000") + bytes(12))
            os.setxattr("source/program", "trusted.note", b"kept")'
            """)
        let reports = Mutex<[VolumeProgress]>([])
        try await scratch.copy(.first, isRemote: isRemote) { report in reports.withLock { $0.append(report) } }
        let last: VolumeProgress = try #require(reports.withLock { $0.last })
        #expect(last.bytes > 0 && last.bytes <= last.totalBytes ?? 0)
        // As an interrupted pass leaves it.
        try scratch.run("rm source/gone; rmdir source/a/b; echo file > source/a/b; echo half > target/.sparse.Ab12Cd")
        try await scratch.copy(.final, isRemote: isRemote)

        #expect(try scratch.listing("target") == scratch.listing("source"))
        #expect(try #require(TreeSize.of(scratch.target)?.bytes) < 1 << 20)
        try scratch.run(
            """
            python3 -c 'import os
            read = lambda path: {name: os.getxattr(path, name) for name in os.listxattr(path)}
            assert read("target/program") == read("source/program"), read("target/program")'
            """)
    }

    @Test(arguments: [false, true]) func `the final pass finds a rewrite of equal size and time`(isRemote: Bool)
        async throws
    {
        let scratch = try Scratch("echo old > source/file; touch -d @1000 source/file")
        try await scratch.copy(.first, isRemote: isRemote)
        try scratch.run("echo new > source/file; touch -d @1000 source/file")
        try await scratch.copy(.final, isRemote: isRemote)
        #expect(try scratch.run("cat target/file") == "new\n")
    }

    @Test(arguments: [false, true]) func `links and mounts lead nowhere on either end`(isRemote: Bool) async throws {
        let scratch = try Scratch(
            """
            ln -s "$PWD/outside" source/link; mkdir source/dir source/mounted target; echo new > source/dir/file
            ln -s "$PWD/outside" target/dir; mount -t tmpfs tmpfs source/mounted; echo x > source/mounted/file
            """)
        try await scratch.copy(.final, isRemote: isRemote)
        #expect(try scratch.run("cat outside/*; find target -type f") == "secret\ntarget/dir/file\n")
    }

    /// This is what rsync meets when a task swaps a directory for a link under it.
    @Test func `a confined program cannot follow a link or write to its source`() async throws {
        let scratch = try Scratch("mkdir target; ln -s ../outside source/link; ln -s \"$PWD/outside\" target/link")
        for script in ["cat source/link/file", "echo x > target/link/file", "echo x > source/file"] {
            var process = EngineProcess(
                "/bin/sh", ["-c", "cd \"$0\" && echo x > target/ok && " + script, scratch.path])
            process.confinements = [.reading(scratch.source), .writing(scratch.target)]
            #expect(try await process.run().status != 0, "\(script)")
        }
        #expect(try scratch.run("cat outside/file target/ok") == "secret\nx\n")
    }

    @Test(arguments: [false, true]) func `a full destination is a clear error`(isRemote: Bool) async throws {
        let scratch = try Scratch(
            "mkdir target; mount -t tmpfs -o size=4m tmpfs target; head -c 3M /dev/urandom > source/one")
        // What is there already needs no more room.
        for _ in 0..<2 { try await scratch.copy(.first, isRemote: isRemote) }
        try scratch.run("head -c 3M /dev/urandom > source/two")
        for pass in [Rsync.Pass.first, .final] {
            let error: SwarmError? = await failure { try await scratch.copy(pass, isRemote: isRemote) }
            #expect(error?.code == .resourceExhausted && error?.reason == .diskFull, "\(String(describing: error))")
        }
    }

    @Test(arguments: [false, true]) func `in place, a file needs its room once, and new holes are empty`(isRemote: Bool)
        async throws
    {
        let scratch = try Scratch(
            "mkdir target; mount -t tmpfs -o size=4m tmpfs target; head -c 3M /dev/urandom > source/db")
        try await scratch.copy(.first, isRemote: isRemote)
        try scratch.run(
            "truncate -s 2500K source/db; truncate -s 3M source/db; dd if=/dev/zero of=source/db count=64 conv=notrunc")
        try await scratch.copy(.final, isRemote: isRemote, inPlace: true)
        #expect(try scratch.listing("target") == scratch.listing("source"))
    }

    @Test func `a file system without reflinks fails the trial, which leaves nothing`() async throws {
        let scratch = try Scratch("mkdir target; mount -t tmpfs tmpfs target; mkdir target/a; echo x > target/a/file")
        #expect(await !Reflinks.canClone(scratch.target + "/a", to: scratch.target + "/b"))
        #expect(try scratch.run("ls target") == "a\n")
    }

    @Test func `a missing source deletes nothing`() async throws {
        let scratch = try Scratch("rmdir source; mkdir target; echo x > target/file")
        #expect(await failure { try await scratch.copy(.final, isRemote: false) }?.code == .notFound)
        try scratch.run("test -f target/file")
    }

    @Test func `a missing program names the node and the package`() async {
        let error: SwarmError? = await failure { _ = try EngineProcess.find("no-such-engine") }
        #expect(error?.message.hasSuffix("\(EngineProcess.hostname): run \"apt install no-such-engine\" there") == true)
    }

    @Test func `a broken connection is unavailable on both ends`() async throws {
        let (scratch, ends, rsync) = (try Scratch(), SocketPair(), try Rsync())
        shutdown(ends.ends[0], Int32(SHUT_RDWR))
        #expect(
            await failure { try await rsync.send(scratch.source, .first, over: ends.link(1)) }?.code == .unavailable)
        let error: SwarmError? = await failure {
            try await rsync.receive(into: scratch.target, .first, bytes: nil, over: ends.link(1)) { _ in }
        }
        #expect(error?.code == .unavailable)
    }

    @Test func `an idle end stalls only once the other is idle too`() async throws {
        let (scratch, ends, start) = (try Scratch(), SocketPair(), ContinuousClock.now)
        var link: Rsync.Link = ends.link(0)
        link.stallLimit.duration = .milliseconds(200)
        link.stallLimit.lastOtherWork = { min(.now, start + .milliseconds(600)) }
        #expect(await failure { try await Rsync().send(scratch.source, .first, over: link) }?.code == .deadlineExceeded)
        #expect(start + .milliseconds(800) <= .now)
        withExtendedLifetime(ends) {}
    }

    @Test func `a silent program that computes does not stall`() async throws {
        var process = EngineProcess("/usr/bin/timeout", ["--foreground", "1.5", "cksum", "/dev/zero"])
        process.stallLimit = ProcessGroup.StallLimit(.seconds(1))
        #expect(try await process.run().status == 124)
    }

    @Test(arguments: [Duration.zero, .milliseconds(100)])
    func `cancelling ends every process`(gracePeriod: Duration) async throws {
        let (lines, sink) = AsyncStream<String>.makeStream()
        var process = EngineProcess("/bin/sh", ["-c", "sleep 600 & echo $!; wait"])
        process.gracePeriod = gracePeriod
        let task = Task { [process] in
            defer { sink.finish() }
            return try await process.run { sink.yield($0) }
        }
        let child: String = try #require(await lines.first { _ in true })
        task.cancel()
        #expect(await failure { _ = try await task.value }?.code == .unavailable)
        // A process that has ended has no command line, even before it is reaped.
        #expect(SystemFile.text("/proc/\(child)/cmdline").isEmpty)
    }
}
