import Ports
import SwarmCore
import SwarmModel
import Testing

@testable import ContainerdRuntime

struct ContainerEntryTests {
    private static let (early, late) = (Timestamp(nanoseconds: 1), Timestamp(nanoseconds: 2))
    private static let exit = ContainerEvent.exited(containerID: "c", exitCode: 7, oomKilled: false, at: late)

    private static func record(isStandalone: Bool) -> ContainerRecord {
        var record = ContainerRecord(
            id: "c", name: "c", image: "i", imageID: "i", labels: [:], arguments: [], environment: [],
            stopSignal: "SIGTERM", createdAt: .zero, spec: ContainerSpec())
        record.standalone = isStandalone ? StandaloneContainer() : nil
        record.mounts = [ContainerMount(type: "volume", name: "data", source: "", destination: "/d", isWritable: true)]
        return record
    }

    private func created(isStandalone: Bool = false) -> ContainerEntry {
        var entry = ContainerEntry()
        _ = entry.beginCreation(volumes: [])
        entry.created(Self.record(isStandalone: isStandalone))
        return entry
    }

    private func running(isStandalone: Bool = false) -> ContainerEntry {
        var entry = created(isStandalone: isStandalone)
        _ = entry.started(pid: 10, at: Self.early)
        return entry
    }

    @discardableResult private func end(_ entry: inout ContainerEntry) -> ContainerEvent? {
        entry.exited(code: 7, at: Self.late, wasKilledForMemory: false)
    }

    @Test func `a container is created, started, paused, resumed and exits once`() {
        var entry = created()
        #expect(entry.info?.state == .created && entry.pid == nil)
        #expect(entry.started(pid: 10, at: Self.early) == [.started(containerID: "c", pid: 10)])
        #expect(entry.paused() == true && entry.info?.state == .paused && entry.pid == 10)
        #expect(entry.resumed() == true && entry.info?.state == .running)
        #expect(end(&entry) == Self.exit && entry.info?.exitCode == 7 && entry.pid == nil)
        #expect(end(&entry) == nil)
    }

    @Test func `a pause or resume that is confirmed after the exit changes nothing`() {
        var entry = running()
        end(&entry)
        #expect([entry.paused(), entry.resumed()] == [false, false])
        #expect(entry.state == .exited)
    }

    @Test(arguments: [false, true])
    func `an exit before the start is confirmed is kept and reported once`(isStandalone: Bool) {
        var entry = created(isStandalone: isStandalone)
        entry.operations.starts += 1
        let events = [end(&entry)].compactMap(\.self) + entry.started(pid: 10, at: Self.early)
        let start = ContainerEvent.started(containerID: "c", pid: 10)
        #expect(events == (isStandalone ? [start, Self.exit] : [Self.exit, start]))
        #expect(entry.state == .exited && entry.record?.exitCode == 7 && !entry.isEndedTaskIdle)
        entry.operations.starts -= 1
        #expect(entry.isEndedTaskIdle)
    }

    @Test func `a failed start restores the last run, and its exit is never reported`() throws {
        var entry = running(isStandalone: true)
        end(&entry)
        let before = try #require(entry.record)
        entry.operations.starts += 1
        entry.beginRun()
        #expect(entry.isAtRest && entry.record?.exitCode == 7)
        end(&entry)
        entry.startFailed(restoring: before, exitCode: 127)
        #expect(entry.state == .exited && entry.record?.exitCode == 127 && entry.record?.finishedAt == Self.late)
        entry.beginRun()
        #expect(entry.started(pid: 11, at: Self.late) == [.started(containerID: "c", pid: 11)])
    }

    @Test func `the exit of a failed first start is ignored`() {
        var entry = created(isStandalone: true)
        #expect(end(&entry) == nil && entry.state == .created)
    }

    @Test func `an out-of-memory event counts only for the run that it came in`() {
        var entry = running(isStandalone: true)
        entry.ranOutOfMemory()
        end(&entry)
        #expect(entry.record?.oomKilled == true)
        entry.ranOutOfMemory()
        entry.beginRun()
        _ = entry.started(pid: 11, at: Self.late)
        #expect(end(&entry) == Self.exit)
    }

    @Test func `the task and the volumes are held until the exit is saved and the task is deleted`() {
        var table = ContainerTable()
        table["c"] = running()
        end(&table["c"])
        table["c"].foundExited(hasTask: false)
        table["c"].taskDeleted()
        #expect(table["c"].endedTask == .holdsUnsavedExit)
        table["c"].exitSaved()
        #expect(table.withEndedTask == ["c"] && table["c"].needsMountedVolumes)
        table["c"].taskDeleted()
        #expect(table.withEndedTask.isEmpty && !table["c"].needsMountedVolumes)
    }

    @Test func `a container that is being created keeps its volumes and is no orphan, even if it is removed`() {
        var table = ContainerTable()
        #expect([table["c"].beginCreation(volumes: ["a"]), table["c"].beginCreation(volumes: [])] == [true, false])
        table["c"].reserve(volumes: ["b"])
        _ = table["c"].remove()
        #expect(table.volumes(besidesThoseOf: "other") == ["a", "b"] && table.volumes(besidesThoseOf: "c").isEmpty)
        #expect(!table["c"].isOrphan && !table["c"].needsNoShim)
        table["c"].creationFailed()
        #expect(table.entries.isEmpty)
    }

    @Test func `a container that cannot start is remembered until it is removed`() {
        var table = ContainerTable()
        _ = table["c"].beginCreation(volumes: [])
        table["c"].creationFailed(startFailure: SwarmError(.unknown, "no such user"))
        #expect(table["c"].state == .unstartable(SwarmError(.unknown, "")) && table["c"].info == nil)
        _ = table["c"].remove()
        #expect(table.entries.isEmpty)
    }

    @Test func `a restart that the last daemon did not save is adopted as a new run`() {
        var record = Self.record(isStandalone: true)
        (record.startedAt, record.finishedAt, record.exitCode) = (.zero, .zero, 1)
        var entry = ContainerEntry()
        entry.adopt(record, as: .running(pid: 10), at: Self.early)
        #expect(entry.record?.startedAt == Self.early && entry.record?.exitCode == nil)
        #expect(end(&entry) == Self.exit)
    }

    /// Calls that were suspended during the removal go on in any order.
    @Test(arguments: 1...20 as ClosedRange<UInt64>)
    func `no transition brings a removed container back`(seed: UInt64) {
        let record = Self.record(isStandalone: true)
        let steps: [(inout ContainerEntry) -> Void] = [
            { $0.beginRun() }, { _ = $0.started(pid: 10, at: Self.early) }, { _ = $0.paused() }, { _ = $0.resumed() },
            { $0.startFailed(restoring: record, exitCode: 126) }, { $0.ranOutOfMemory() }, { end(&$0) },
            { $0.exitSaved() }, { $0.taskDeleted() }, { $0.foundExited(hasTask: true) }, { $0.created(record) },
            { $0.updateRecord { $0.name = "other" } }, { $0.reserve(volumes: ["a"]) }, { $0.creationFailed() },
        ]
        var generator = SeededGenerator(seed: seed)
        var table = ContainerTable()
        table["c"] = created(isStandalone: true)
        table["c"].operations.starts += 1
        for step in steps.shuffled(using: &generator) { step(&table["c"]) }
        #expect(table["c"].remove().record != nil)
        for step in steps.shuffled(using: &generator) { step(&table["c"]) }
        #expect(table["c"].state == .absent && table["c"].record == nil && table["c"].isStarting)
        table["c"].operations.starts -= 1
        #expect(table.entries.isEmpty && table.withEndedTask.isEmpty)
    }
}
