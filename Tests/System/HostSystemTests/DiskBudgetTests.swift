import Glibc
import HostSystem
import SwarmCore
import Testing

/// A disk of 20 MiB and 100 inodes, whose reserve is 1 MiB and 5 inodes.
@Suite(.timeLimit(.minutes(2)), .enabled(if: geteuid() == 0, "mounts need root"))
final class DiskBudgetTests: Sendable {
    private let path = "/tmp/swarmd-budget-\(UInt64.random(in: 0 ... .max))"
    private let budget = DiskBudget()

    init() throws { try run("mkdir $0; mount -t tmpfs -o size=20m,nr_inodes=100 tmpfs $0") }
    deinit { try? run("umount -l $0; rmdir $0") }

    private func run(_ script: String) throws {
        let outcome = try Program("/bin/sh", ["-ec", script, path], environment: nil).start().wait(
            timeout: .seconds(60), output: .keepLast(4096))
        guard outcome.succeeded else { throw SwarmError(.internal, outcome.text) }
    }

    private func fill(_ name: String, _ mebibytes: Int) throws {
        try run("mkdir $0/\(name); head -c \(mebibytes)M /dev/zero > $0/\(name)/file")
    }

    private func claim(_ name: String, _ mebibytes: Int64, inodes: Int64 = 0, isTemporary: Bool = false)
        -> DiskBudget.Claim
    {
        DiskBudget.Claim(
            TreeSize(bytes: mebibytes << 20, inodes: inodes), in: path + "/" + name, owner: name,
            isTemporary: isTemporary)
    }

    @Test func `a claim counts once, whether or not it has been written`() async throws {
        try await budget.reserve(claim("a", 12))
        #expect(await !budget.reserveIfFree(claim("b", 8)))
        try fill("a", 10)
        #expect(await !budget.reserveIfFree(claim("b", 0, inodes: 96)))
        #expect(await budget.reserveIfFree(claim("b", 7)))
        budget.release("a")
        #expect(await budget.reserveIfFree(claim("c", 2)))
    }

    @Test func `a claim frees the cheapest data first, and no more than it needs`() async throws {
        for (name, stage) in [("images", DiskReclaimer.Stage.unusedImages), ("cache", .buildCaches)] {
            try fill(name, 6)
            budget.reclaimer.add(stage, in: path) { [weak self] _ in try? self?.run("rm -r $0/\(name)") }
        }
        try await budget.reserve(claim("a", 10))
        #expect(SystemFile.names(in: path) == ["images"])
    }

    @Test(arguments: ["head -c 19500K /dev/zero >$0/file", "cd $0; seq 99 | xargs touch"])
    func `a writer is stopped at the reserve`(script: String) async throws {
        let error = await #expect(throws: SwarmError.self) {
            try await ReserveGuard(self.path).run("the pull") { () async throws(SwarmError) in
                try? self.run(script)
                try? await Task.sleep(for: .seconds(60))
                throw SwarmError(.unavailable, "cancelled")
            }
        }
        #expect(error?.reason == .diskFull)
    }

    @Test func `expendable data gives way only if that is enough, and other data is named`() async throws {
        for name in ["moved", "kept"] { try fill(name, 6) }
        let occupants = [
            DiskBudget.Occupant("the kept one", at: path + "/kept", remove: nil),
            DiskBudget.Occupant("the moved one", at: path + "/moved") { try? self.run("rm -r $0/moved") },
        ]
        let error = await #expect(throws: SwarmError.self) {
            try await self.budget.reserve(self.claim("a", 14), occupants: { occupants })
        }
        #expect(error?.message.contains("6 MiB in the kept one") == true)
        try run("test -e $0/moved")
        try await budget.reserve(claim("a", 13), occupants: { occupants })
        try run("test ! -e $0/moved; test -e $0/kept")
    }

    @Test func `a claim waits for a temporary one, and its watch ends before the disk is full`() async throws {
        try await budget.reserve(claim("a", 12, isTemporary: true))
        try await confirmation { waited in
            try await budget.reserve(
                claim("b", 12),
                willWait: {
                    waited()
                    self.budget.release("a")
                })
        }
        try run("head -c 20200K /dev/zero > $0/grown")
        await #expect(throws: SwarmError(.resourceExhausted, "")) { try await self.budget.watch("b") }
    }
}
