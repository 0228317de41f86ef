import HostSystem
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmDaemon

@Suite struct VolumePoolTests {
    private let pool: AsyncPool = VolumePools().verifications

    private func verification(of stack: String, by principal: Principal) -> VolumeOperation {
        var operation = VolumeOperation(id: "1", .verify, volumes: [], node: "n1", cause: "", startedAt: .zero)
        operation.stack = stack
        operation.noteRequester(principal)
        return operation
    }

    @Test func `another stack and an admin pass a stack's endless work`() async throws {
        let endless: AsyncPool.Place = try pool.take(for: PoolOwner(stack: "shop"))
        let team = Principal(.daemon, role: .deployer, stacks: ["blog"])
        for operation in [verification(of: "blog", by: team), verification(of: "shop", by: .daemon)] {
            let used: Int = try await pool.run(operation, { _ in }, { [pool] in pool.used })
            #expect(used == 2)
        }
        endless.release()
    }

    @Test(arguments: [PoolOwner.admin, PoolOwner(stack: "shop")])
    func `an admin's operation says that it waits, and takes the first free place`(freed: PoolOwner) async throws {
        let owners: [PoolOwner] = [.admin, PoolOwner(stack: "shop")]
        let places: [AsyncPool.Place] = try owners.map { try pool.take(for: $0) }
        let place: AsyncPool.Place = places[freed == .admin ? 0 : 1]
        let report: @Sendable (VolumeProgress) -> Void = { if $0.isWaiting == true { place.release() } }
        let used: Int = try await pool.run(verification(of: "shop", by: .daemon), report, { [pool] in pool.used })
        #expect(used == 2 && pool.used == 1)
        for place in places { place.release() }
    }
}
