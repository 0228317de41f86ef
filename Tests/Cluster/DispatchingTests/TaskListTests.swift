import Dispatching
import SwarmModel
import Testing

@Suite struct TaskListTests {
    @Test func `changes name only the tasks that were added, replaced or removed`() {
        let old = TaskList(["b", "c", "d", "e", "g"].map { SwarmTask(id: $0) })
        var new = old
        new[1].desiredState = .shutdown
        new.remove(at: 2)
        new.removeLast()
        new.insert(SwarmTask(id: "a"), at: 0)
        let (changed, removed) = new.changes(since: old)
        #expect(changed.map(\.id) == ["a", "c"])
        #expect(removed == ["d", "g"])
        #expect(new.changes(since: new).changed.isEmpty)
    }

    @Test func `a task that is out of order is not reported as removed`() {
        let old = TaskList(["a", "b", "c"].map { SwarmTask(id: $0) })
        #expect(TaskList(old.reversed()).changes(since: old).removed.isEmpty)
    }
}
