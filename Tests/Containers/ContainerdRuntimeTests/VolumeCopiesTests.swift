import Execution
import Logging
import Ports
import SwarmCore
import SwarmModel
import Testing

@testable import ContainerdRuntime

@Suite struct VolumeCopiesTests {
    private let scratch: ScratchDirectory
    private let copies: VolumeCopies
    private let first = VolumeCopy(id: "task")
    private let now = Timestamp(nanoseconds: 1_000_000_000)
    private let refusal = SwarmError(.failedPrecondition, "")

    /// The volume `data` has the copy `first`, with one row.
    init() throws {
        scratch = try ScratchDirectory()
        copies = VolumeCopies(volumes: LocalVolumes(directory: scratch.path, logger: Logger(label: "test")))
        try copies.satisfy(VolumeClaim(name: "data", copy: first, origin: .existing), isStarting: false, at: now)
        scratch.shell("mkdir data/_data && echo one >data/_data/rows")
        #expect(try copies.report(at: now).held.isEmpty)
        try start(first, .existing)
    }

    private func start(_ copy: VolumeCopy, _ origin: VolumeOrigin? = nil) throws {
        try copies.satisfy(VolumeClaim(name: "data", copy: copy, origin: origin), isStarting: true, at: now)
    }

    private func stage(by operation: String) throws {
        let path = try copies.prepareStaging(of: "data", by: operation)
        scratch.shell("mkdir \(path) && echo two >\(path)/rows")
    }

    @Test func `a task is refused on an older copy and without its data`() throws {
        #expect(try copies.report(at: now).held == ["data": .init(first, stack: nil)])
        #expect(throws: refusal) { try start(first.successor(id: "move")) }
        #expect(scratch.shell("cat data/_data/rows; rm -r data/_data") == "one")
        #expect(throws: refusal) { try start(first) }
        #expect(try copies.report(at: now).held.isEmpty)
    }

    @Test func `staged data counts only when it is complete, and what it replaces is kept`() throws {
        let next = first.successor(id: "restore")
        try stage(by: "restore")
        #expect(throws: refusal) { try start(next, .staged) }
        try copies.completeStaging(of: "data", by: "restore", labels: [StackLabel.namespace: "shop"])
        for _ in 1...2 { try start(next, .staged) }
        let old = try #require(copies.oldCopies().first)
        #expect(scratch.shell("cat data/_data/rows \(old.path)/rows") == "two one")
        #expect(copies.oldCopies().count == 1 && old.generation == 1 && old.expiresAt == nil)
        #expect(try copies.report(at: now).held == ["data": .init(next, stack: "shop")])
        #expect(throws: refusal) { try start(first, .existing) }
    }

    @Test(arguments: LeftVolumes.Kind.allCases)
    func `a left volume becomes an old copy, which a late claim brings back`(kind: LeftVolumes.Kind) throws {
        let labels = [VolumeRecord.anonymousLabel: "", SlotLabels.service: "db", SlotLabels.slot: "2"]
        try copies.volumes.make("unnamed", VolumeRecord(labels: labels, options: [:]), nil)
        scratch.shell("echo two >unnamed/_data/rows")
        #expect(copies.volumes.info("unnamed")?.belongsToSlot == false)
        for name in ["unnamed", "data"] { try copies.left.add(name, as: kind) }
        #expect(copies.volumes.info("unnamed")?.belongsToSlot == true)
        for (name, kind) in copies.left.all { try copies.settle(left: name, as: kind, at: now) }
        let old = try #require(copies.oldCopies().first)
        #expect(copies.oldCopies().count == 1 && copies.left.all.isEmpty)
        #expect(old.service == "db" && old.slot == 2 && (old.expiresAt != nil) == (kind == .cache))
        var claim = VolumeClaim(name: "unnamed", copy: first, origin: .existing)
        claim.path = "/data"
        try copies.satisfy(claim, isStarting: true, at: now)
        #expect(scratch.shell("cat unnamed/_data/rows") == "two" && copies.oldCopies().isEmpty)
        #expect(copies.volumes.info("unnamed")?.belongsToSlot == true)
    }

    @Test func `a renamed volume keeps its files and loses its marker`() throws {
        #expect(copies.canRename("data", to: "data.2") && !copies.canRename("other", to: "data.2"))
        try copies.rename("data", to: "data.2")
        #expect(scratch.shell("cat data.2/_data/rows") == "one" && !copies.hasMarker("data.2"))
        scratch.shell("mkdir -p data/_data")
        #expect(!copies.canRename("data", to: "data.2"))
    }

    @Test func `a crash between the two renames is completed`() throws {
        try stage(by: "move")
        try copies.completeStaging(of: "data", by: "move", labels: [:])
        try copies.setAside("data", wasMoved: false, at: now)
        try start(first.successor(id: "move"), .staged)
        #expect(scratch.shell("cat data/_data/rows") == "two" && copies.oldCopies().count == 1)
    }

    @Test func `a moved copy expires after a day, and its deletion follows no link`() throws {
        scratch.shell("mkdir .outside && echo kept >.outside/file && ln -s $PWD/.outside data/_data/link")
        try copies.setAside("data", wasMoved: true, at: now)
        #expect(copies.volumes.all().isEmpty)
        #expect(try copies.report(at: now + .seconds(86_399)).expired.isEmpty)
        #expect(try copies.report(at: now + .seconds(86_400)).expired == ["data"])
        var clock = SteadyClock()
        for (seconds, count) in [(0, 0), (86_400, 1)] {
            let ahead: Timestamp = now + .seconds(365 * 86_400 + seconds)
            clock.read(ahead, at: Instant.zero + .seconds(seconds))
            #expect(try copies.report(at: ahead, clock: clock).expired.count == count)
        }
        try copies.discardOldCopy(try #require(copies.oldCopies().first))
        copies.emptyTrash()
        #expect(scratch.shell("find .copies/old .copies/trash -mindepth 1; cat .outside/file") == "kept")
    }

    @Test func `a volume that a user has removed is reported, and may be made again`() throws {
        copies.volumes.remove("data")
        #expect(try copies.report(at: now).removed == ["data": first.id])
        try start(first)
        #expect(try copies.report(at: now).removed.isEmpty)
    }

    @Test func `a link in the place of the data is tracked only while it leads to data`() throws {
        scratch.shell("mv data/_data .elsewhere && ln -s $PWD/.elsewhere data/_data")
        #expect(try !copies.isExternal("data") && copies.report(at: now).held["data"]?.copy == first)
        scratch.shell("rm -r .elsewhere/*")
        #expect(try copies.isExternal("data") && copies.report(at: now).held.isEmpty)
    }
}
