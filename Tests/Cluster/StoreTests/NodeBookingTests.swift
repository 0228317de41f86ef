import SwarmCore
import SwarmModel
import Testing

@testable import Store

@Suite struct NodeBookingTests {
    @Test(arguments: UInt64(1)...10) func `a node's booking equals the sum over its tasks`(seed: UInt64) {
        var generator = SeededGenerator(seed: seed)
        func any<Value>(_ values: Value...) -> Value { values[Int.random(in: values.indices, using: &generator)] }
        var draft = StoreDraft(ObjectStore(), maximumActions: .max)
        for _ in 0..<150 {
            var task = SwarmTask(id: any("1", "2", "3", "4", "5", "6"))
            task.nodeID = any("a", "b", nil)
            task.status.state = any(.pending, .assigned, .running, .failed)
            task.desiredState = any(.running, .shutdown)
            task.spec.resources = ResourceRequirements()
            task.spec.resources?.reservations = Resources(nanoCPUs: any(0, 5, 7, .max), memoryBytes: any(0, 64))
            if any(true, true, true, false) { draft.put(.task(task)) } else { draft.remove(.task, task.id) }
            for node: ObjectID in ["a", "b"] {
                let held = draft.store.tasks(onNode: node).filter { [.assigned, .running].contains($0.status.state) }
                let reserved = held.compactMap { $0.spec.resources?.reservations }
                let booking = draft.store.booking(ofNode: node)
                #expect(booking.tasks == held.count { $0.desiredState == .running })
                #expect(booking.isComplete == !reserved.contains { $0.nanoCPUs == .max })
                guard booking.isComplete else { continue }
                #expect(booking.nanoCPUs == reserved.compactMap(\.nanoCPUs).reduce(0, +))
                #expect(booking.memoryBytes == reserved.compactMap(\.memoryBytes).reduce(0, +))
            }
        }
    }
}
