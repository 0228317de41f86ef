import HostSystem
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmDaemon

@Suite struct VolumePoolTests {
    private let pools = VolumePools(memoryBytes: 480 << 20)

    private func operation(of stack: String, by principal: Principal? = nil) -> VolumeOperation {
        var operation = VolumeOperation(id: "1", .verify, volumes: [], node: "n1", cause: "", startedAt: .zero)
        operation.stack = stack
        if let principal { operation.noteRequester(principal) }
        return operation
    }

    /// The places that the stacks' scheduled operations get without waiting.
    private func fill(_ pool: VolumePool, _ stacks: [String]) async -> [AsyncPool.Place] {
        var places: [AsyncPool.Place] = []
        for operation in stacks.map({ operation(of: $0) }) {
            let claim = Task {
                try await pool.place(for: operation) { _ in }
            }
            // Only a wait heeds it.
            claim.cancel()
            if let place = try? await claim.value { places.append(place) }
        }
        return places
    }

    @Test func `another stack and an admin pass three stacks' endless work`() async {
        for (pool, held) in [(pools.backups, 5), (pools.uploads, 5), (pools.restores, 5), (pools.verifications, 3)] {
            let endless: [AsyncPool.Place] = await fill(pool, ["t1", "t1", "t1", "t2", "t2", "t3", "t3"])
            let other: [AsyncPool.Place] = await fill(pool, ["blog"])
            #expect(endless.count == held && other.count == 1)
            let used: Int? = try? await pool.run(operation(of: "t1", by: .daemon), { _ in }, { pool.used })
            #expect(used == held + 2)
            for place in endless + other { place.release() }
        }
    }

    @Test(arguments: [(480, 6), (4096, 14), (1 << 20, 34)])
    func `the places grow with the node's memory, up to a limit`(mebibytes: Int, count: Int) async {
        let pool: VolumePool = VolumePools(memoryBytes: Int64(mebibytes) << 20).backups
        #expect(await fill(pool, (1...40).map { "s\($0)" }).count == count)
    }

    @Test(arguments: 0..<3)
    func `an admin's operation says that it waits, and takes the first free place`(freed: Int) async throws {
        let (pool, backup): (VolumePool, VolumeOperation) = (pools.backups, operation(of: "shop", by: .daemon))
        var places: [AsyncPool.Place] = []
        for _ in 0..<3 { places.append(try await pool.place(for: backup) { _ in }) }
        let place: AsyncPool.Place = places[freed]
        let report: @Sendable (VolumeProgress) -> Void = { if $0.isWaiting == true { place.release() } }
        let used: Int = try await pool.run(backup, report, { pool.used })
        #expect(used == 3 && pool.used == 2)
        for place in places { place.release() }
    }
}
