import Foundation
import HostSystem
import SwarmCore
import SwarmModel
import Testing

@testable import VolumeEngines

/// Runs the installed restic, and also those that `DEBIAN_13_RESTIC` and `NEWER_RESTIC` name.
@Suite(.serialized) struct ResticTests {
    static let programs: [String] =
        [Program.find("restic") ?? "restic"]
        + ["DEBIAN_13_RESTIC", "NEWER_RESTIC"].compactMap { ProcessInfo.processInfo.environment[$0] }
    static let series = BackupSeries(service: "db", isScheduled: true, target: "store")

    @Test(.enabled(if: programs.count == 3, "needs a newer restic, which Scripts/test installs with micromamba"))
    func `the suite runs three versions of restic`() throws {
        let versions = try Self.programs.map { program in
            try Program(program, ["version"], environment: nil).start()
                .wait(timeout: .seconds(60), output: .keepLast(4096)).text
        }
        #expect(Set(versions).count == 3)
    }

    /// Each start of restic spends half a second on a usual key. So the tests write an empty repository whose key, for
    /// the password `sesame`, has the cheapest derivation.
    private struct Bench {
        static let key: String = """
            {"kdf":"scrypt","N":2,"r":1,"p":1,"salt":"c2FsdHNhbHRzYWx0c2FsdHNhbHRzYWx0c2FsdHNhbHRzYWx0c2FsdHNhbH\
            RzYWx0c2FsdHNhbHRzYWx0c2FsdA==","data":"ZrLP5XgisX2B0v6EgiKMtPHKU7Fa5Gj6+2ktAi+5Xu2HIuTZSyO6rEqjLvOC\
            UgBWT/RWloNav2y+28yYToDOJthMXnmv+KJ/bGxGwEd0kbYSF6S9kRLSBQk02z3xtuU/BfnFqeDPcEg3FizlxjOPEkb6+rGDgB0w\
            s349/vzAO8/b2kBqFp2lrgNNoZQBSuIvntrqFWSO7fgtadM0RUftyw=="}
            """
        static let configuration: String = """
            8K6Kn1u/bcgw1FCtXYwmG/pfCSInDW2I9osEB2yTd89ITWs9ycGssJSbxF+3eMtIPUvNFJW1eMlIjCcpTSajG0kYSREVcQWQ2kP6\
            4st/iHQsV9Q0XRbyljDCKIETTzbKzBE6m0IkEE53X2kIhfW1YXObg2qgWPempoQdDBsXpz5mHhToUpA+pqCeowZEQYlGhuRayqMg\
            HSmX4Vg=
            """

        let path: String = "/tmp/restic-tests-" + UUID().uuidString
        let program: String

        init(_ program: String) throws {
            self.program = program
            try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
            try shell(
                """
                mkdir -p stage/db/sub repo/data repo/index repo/keys repo/locks repo/snapshots
                echo rows > stage/db/sub/file && chown 70:71 stage/db && chmod 710 stage/db
                printf %s '\(Self.key)' > key && mv key repo/keys/$(sha256sum key | cut -c1-64)
                echo \(Self.configuration) | base64 -d > repo/config
                """)
        }

        @discardableResult func shell(_ script: String) throws -> String {
            let outcome = try Program("/bin/sh", ["-ec", "cd \(path)\n" + script], environment: nil).start()
                .wait(timeout: .seconds(60), output: .keepLast(4096))
            try #require(outcome.succeeded, "\(outcome.text)")
            return outcome.text
        }

        func repository(at name: String = "repo", password: String = "sesame", program: String? = nil) throws
            -> ResticRepository
        {
            try ResticRepository(
                "store", BackupTarget(address: path + "/" + name, password: password), runDirectory: path + "/run",
                cacheDirectory: path + "/cache", program: program ?? self.program)
        }

        /// A restic that runs `script` instead, in which `$restic` is the real one.
        func wrapped(_ script: String) throws -> ResticRepository {
            try shell("cat > wrapper <<'END'\n#!/bin/sh\nrestic=\(program)\n\(script)\nEND\nchmod +x wrapper")
            return try repository(program: path + "/wrapper")
        }

        @discardableResult func backUp(
            _ operation: String, host: String = "swarm", with repository: ResticRepository? = nil
        ) async throws -> String {
            let tags = ResticSnapshot.tags(volume: "db", stack: "a,b", mode: .pause, operation: operation, bytes: 8192)
            return try await (repository ?? self.repository())
                .backUp("db", in: path + "/stage", host: host, tags: tags + ResticSnapshot.tags(of: ResticTests.series))
            { _ in }.id
        }

        /// Kills a restic once it has its lock. Under this machine's host name, a namesake's live lock looks the same.
        func leaveLock(by command: String) throws {
            try shell(
                """
                mkfifo pipe; exec 3<>pipe
                RESTIC_PASSWORD=sesame \(program) -r repo --no-cache \(command) <&3 >/dev/null 2>&1 &
                until ls repo/locks | grep -qxE '[0-9a-f]{64}'; do sleep 0.01; done
                kill -9 $!; wait $! || true
                """)
        }

        func ids() async throws -> [String] {
            try await repository().snapshots(ofVolume: "db").map { String($0.id.prefix(8)) }
        }

        func remove() { ResticFiles.remove(path) }
    }

    private func message(_ body: () async throws -> Void) async -> String {
        do { try await body() } catch { return "\(error)" }
        return "no error"
    }

    @Test(arguments: programs) func `only adding a target creates a repository`(program: String) async throws {
        let bench = try Bench(program)
        defer { bench.remove() }
        let new = try bench.repository(at: "new")
        #expect(await message { try await bench.backUp("1", with: new) }.contains("Mount the same storage"))
        #expect(!FileManager.default.fileExists(atPath: bench.path + "/new"))
        let wrong = await message { _ = try await bench.repository(password: "guess").openOrCreate() }
        #expect(wrong.hasPrefix("wrong password"))
        #expect(try await bench.repository().openOrCreate() == false)
        #expect(try await new.openOrCreate())
        #expect(try bench.shell("ls run; ls new/config") == "new/config\n")
    }

    @Test(arguments: programs) func `a restore keeps the root, and damage leaves nothing`(program: String) async throws
    {
        let bench = try Bench(program)
        defer { bench.remove() }
        try bench.shell("ln -s /etc stage/db/link; ln stage/db/sub/file stage/db/hard; truncate -s 8M stage/db/hole")
        try await bench.backUp("1")
        let repository = try bench.repository()
        let snapshot = try #require(try await repository.snapshots(ofVolume: "db").first)
        #expect(snapshot.stack == "a,b" && snapshot.host == "swarm" && !snapshot.isDump)
        try await repository.restore(snapshot, into: bench.path + "/out", reserve: { _ in }, progress: { _ in })
        let found = try bench.shell("stat -c '%u:%g %a' out; stat -c %h out/hard; readlink out/link; cat out/sub/file")
        #expect(found == "70:71 710\n2\n/etc\nrows\n")
        try bench.shell("! \(program) restore --help | grep -q -e --sparse || [ $(stat -c %b out/hole) -lt 4096 ]")

        try bench.shell("for f in repo/data/*/*; do printf XXXX | dd of=$f bs=1 seek=20 conv=notrunc; done")
        let damage = await message {
            try await repository.restore(snapshot, into: bench.path + "/bad", reserve: { _ in }, progress: { _ in })
        }
        #expect(damage.contains("is damaged"))
        #expect(try bench.shell("ls | grep -c ^bad || true") == "0\n")
    }

    @Test(arguments: programs) func `a stream is saved only if it is complete`(program: String) async throws {
        let bench = try Bench(program)
        defer { bench.remove() }
        let repository = try bench.repository()
        func save(fails: Bool) async throws {
            let tags = ResticSnapshot.tags(volume: "db", stack: nil, mode: .command, operation: "1", bytes: nil)
            _ = try await repository.backUp(
                file: repository.dumpPath(of: "db"), host: "swarm", tags: tags, progress: { _ in }
            ) {
                input throws(SwarmError) in
                try await input.write([UInt8](repeating: 7, count: 3 << 20))
                if fails { throw SwarmError(.unknown, "the command failed") }
            }
        }
        #expect(await message { try await save(fails: true) } == "the command failed")
        #expect(try bench.shell("ls repo/snapshots repo/locks") == "repo/locks:\n\nrepo/snapshots:\n")
        try await save(fails: false)
        let snapshot = try #require(try await repository.snapshots(ofVolume: "db").first)
        try await repository.restore(snapshot, into: bench.path + "/out", reserve: { _ in }, progress: { _ in })
        #expect(try bench.shell("stat -c '%n %a' out out/*; wc -c < out/dump") == "out 755\nout/dump 644\n3145728\n")
    }

    @Test(arguments: programs) func `a command that hangs early holds no lock`(program: String) async throws {
        let bench = try Bench(program)
        defer { bench.remove() }
        var repository = try bench.repository()
        repository.limits.silence = .milliseconds(100)
        // A start of restic would fail in other words.
        _ = try bench.shell("rm repo/config")
        let failure = await message {
            _ = try await repository.backUp(file: "dump", host: "swarm", tags: [], progress: { _ in }) {
                input throws(SwarmError) in
                try await input.write([1])
                try? await Task.sleep(for: .seconds(60))
                throw SwarmError(.unknown, "the command ended")
            }
        }
        #expect(failure.contains("wrote nothing"))
    }

    @Test(arguments: programs) func `retention removes only this swarm's snapshots, and no pinned one`(program: String)
        async throws
    {
        let bench = try Bench(program)
        defer { bench.remove() }
        let foreign = try await bench.backUp("1", host: "other")
        let pinned = try await bench.backUp("2")
        let newest = try await bench.backUp("3")
        let (keeper, snapshot) = try await (
            SnapshotKeeper(bench.repository()), bench.repository().snapshots(ofVolume: "db")[1]
        )
        let rule = RetentionRule(volume: "db", Self.series, host: "swarm", keep: try #require(BackupRetention("1")))
        try await keeper.pin(snapshot, host: "other")
        try await keeper.apply([rule], sparing: [])
        #expect(try await bench.ids() == [foreign, pinned, newest])
        try await keeper.unpin(snapshot)
        try await keeper.apply([rule], sparing: [])
        #expect(try await bench.ids() == [foreign, newest])
    }

    @Test(arguments: programs) func `a backup's lock puts a retention off until it is free`(program: String)
        async throws
    {
        let bench = try Bench(program)
        defer { bench.remove() }
        let ids: [String] = [try await bench.backUp("1"), try await bench.backUp("2")]
        try bench.leaveLock(by: "backup --stdin")
        let retention = DeferredRetention(backoff: Backoff(initial: .seconds(3600), maximum: .seconds(3600)))
        let rule = RetentionRule(volume: "db", Self.series, host: "swarm", keep: try #require(BackupRetention("1")))
        try await retention.apply([rule], in: bench.repository(), sparing: [])
        let second = await message { try await retention.apply([rule], in: bench.repository(), sparing: []) }
        #expect(second.contains("another backup or restore holds the lock of backup target store"))
        #expect(try await bench.ids() == ids)
        try bench.shell("rm repo/locks/*")
        // Only what had expired at the time goes.
        let newest = try await bench.backUp("3")
        await retention.retry()
        #expect(try await bench.ids() == [ids[1], newest])
    }

    @Test(arguments: programs, [false, true])
    func `an incomplete snapshot is never listed`(program: String, isLocked: Bool) async throws {
        let bench = try Bench(program)
        defer { bench.remove() }
        let good = try await bench.backUp("1")
        let failing = try bench.wrapped(
            """
            case "$*" in *forget*) ! \(isLocked) || exit 1 ;; *--force*) $restic "$@"; exit 3 ;; esac
            exec $restic "$@"
            """)
        #expect(await message { try await bench.backUp("2", with: failing) }.contains("could not read"))
        #expect(try await bench.ids() == [good])
    }

    @Test(arguments: programs) func `the lock of a machine with the same name stays`(program: String) async throws {
        let bench = try Bench(program)
        defer { bench.remove() }
        try bench.leaveLock(by: "backup --stdin")
        _ = try await ResticRun(bench.repository(), ["unlock"]).run()
        #expect(try bench.shell("ls repo/locks | wc -l") == "1\n")
    }

    @Test(arguments: programs) func `a dead node's exclusive lock holds no restore up`(program: String) async throws {
        let bench = try Bench(program)
        defer { bench.remove() }
        let repository = try bench.repository()
        _ = try await repository.backUp(
            "db", in: bench.path + "/view", live: bench.path + "/stage/db", host: "swarm",
            tags: ResticSnapshot.tags(volume: "db")
        ) { _ in }
        try bench.leaveLock(by: "key passwd --new-password-file pipe")
        let snapshot = try #require(try await repository.snapshots(ofVolume: "db").first)
        try await repository.restore(snapshot, into: bench.path + "/out", reserve: { _ in }, progress: { _ in })
        #expect(try bench.shell("cat out/sub/file; stat -c %u out; ls repo/locks | wc -l") == "rows\n70\n1\n")
    }

    @Test func `a backup waits for a lock, and a silent target fails in time`() async throws {
        let bench = try Bench(Self.programs[0])
        defer { bench.remove() }
        var locked = try bench.wrapped(
            """
            case "$*" in *unlock*) exec touch \(bench.path)/free ;; esac
            [ ! -e \(bench.path)/free ] || exec $restic "$@"
            echo 'unable to create lock in backend: repository is already locked exclusively by PID 1' >&2; exit 1
            """)
        locked.limits.lock = .zero
        #expect(await message { try await bench.backUp("1", with: locked) }.contains("is locked"))
        locked.limits.lock = .seconds(30)
        try await bench.backUp("1", with: locked)

        var silent = try bench.wrapped("exec sleep 60")
        silent.limits.opening = .seconds(1)
        #expect(await message { try await silent.open() }.contains("cannot reach"))
    }
}
