import SwarmCore
import Testing

@testable import SwarmDaemon

@Suite struct ContainerOperationsTests {
    @Test func `what a former agent has asked for and nobody has begun makes and starts no container any more`() {
        var operations = ContainerOperations()
        operations.append({}, to: .start)
        operations.append({}, to: .create)
        operations.withdraw()
        let isIdle = operations.begin() == nil
        #expect(isIdle)
        operations.append({}, to: .remove)
        operations.withdraw()
        let removes = operations.begin() != nil
        #expect(removes, "what is to be removed still is")
        #expect(!operations.isMaking, "nobody waits for a removal")
    }

    @Test func `a stack whose operations hang leaves room for another`() {
        var operations = ContainerOperations()
        for _ in 0..<100 { operations.append({}, to: .start, for: PoolOwner(stack: "shop")) }
        var begun: [UInt64] = []
        while let next = operations.begin() { begun.append(next.claim) }
        #expect(begun.count == 16)
        operations.append({}, to: .create, for: PoolOwner(stack: "bank"))
        while let next = operations.begin() { begun.append(next.claim) }
        #expect(begun.count == 17)
        var ended = 0
        while let claim = begun.popLast() {
            operations.end(claim)
            ended += 1
            while let next = operations.begin() { begun.append(next.claim) }
        }
        #expect(ended == 101 && !operations.isMaking)
    }
}
