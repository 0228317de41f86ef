import ClusterSecurity
import Consensus
import Dispatching
import SwarmCore
import Synchronization
import Testing

@testable import Persistence

/// Files of a newer release are refused with their version, and not changed.
@Suite struct NewerFormatTests {
    private let scratch = Scratch()
    private let stamp = DatabaseFormat.applicationID(of: UInt8(DataFormat.current))
    private let newerStamp = DatabaseFormat.applicationID(of: UInt8(DataFormat.current + 1))

    private func expectRefusal(of path: String, version: Int) {
        let before = scratch.files("").sorted().map(Files.read)
        let error = #expect(throws: SwarmError.self) { try SQLiteLogStorage(path: scratch.database).recover() }
        #expect(error?.diskTrouble == .newerFormat)
        #expect(error?.message.contains("\(path): a newer release of swarmd wrote it in format \(version)") == true)
        #expect(scratch.files("").sorted().map(Files.read) == before)
    }

    @Test func `a log without a version gets one, and a newer log is refused`() throws {
        try SQLiteLogStorage(path: scratch.database).persist(Batches.batch(1, Batches.entries(1...3), term: 1))
        try SQLiteConnection(path: scratch.database).execute("PRAGMA application_id = 0")
        #expect(try SQLiteLogStorage(path: scratch.database).recover().entries.count == 3)
        #expect(try SQLiteConnection(path: scratch.database).query("PRAGMA application_id") == [[.integer(stamp)]])
        try SQLiteConnection(path: scratch.database).execute("PRAGMA application_id = \(newerStamp)")
        expectRefusal(of: scratch.database, version: DataFormat.current + 1)
    }

    @Test func `a newer state record is not taken for damage`() throws {
        _ = try SQLiteLogStorage(path: scratch.database)
        let record = RecordSeal(path: "", ring: nil).close([9], at: LogState.place)
        try SQLiteConnection(path: scratch.database).execute("UPDATE log_state SET record = ?", [.blob(record)])
        expectRefusal(of: scratch.database, version: 9)
    }

    @Test func `a newer record in the tail is not taken for a torn one`() throws {
        let round = try SQLiteLogStorage(path: scratch.database).state.round
        let record = RecordSeal(path: "", ring: nil).close([9], at: Place("", kind: 5, [round, 0]))
        let head = Array("swarmlog".utf8) + [round, 0, UInt64(record.count)].flatMap(\.bigEndianBytes)
        Files.write(scratch.tail, head + record)
        expectRefusal(of: scratch.tail, version: 9)
    }

    @Test func `a newer agent file is neither removed nor written`() async throws {
        let path = scratch.path + "/agent.state"
        let held = HeldAssignment(epoch: 0, assignment: Assignment(nodeID: "n1"))
        let first = AgentStateStore(path: path) { Issue.record($0) }
        first.save(held)
        await first.shutdown()
        #expect(try SQLiteConnection(path: path).query("PRAGMA application_id") == [[.integer(stamp)]])
        try SQLiteConnection(path: path).execute("PRAGMA application_id = \(newerStamp)")
        let before = Files.read(path)
        let warnings = Mutex<[DiskTrouble]>([])
        let second = AgentStateStore(path: path) { error in warnings.withLock { $0.append(error.diskTrouble) } }
        #expect(await second.load() == nil)
        second.save(held)
        await second.shutdown()
        #expect(warnings.withLock { $0.first } == .newerFormat)
        #expect(Files.read(path) == before)
    }
}
