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
}
