import SwarmModel
import Testing

@Suite struct RuntimeFilterTests {
    @Test func `each task goes to a node with its own runtime, or says why not`() throws {
        var field = Field()
        for id in ["a", "b"] { try field.addNode(id) }
        field.nodes[1].description.engine.plugins = [EnginePlugin(type: "Runtime", name: "runsc")]
        field.addTasks(4, Field.spec())
        for (index, name) in ["runsc", "runsc", "kata", "runc"].enumerated() {
            field.tasks[index].serviceLabels = ["com.swarmd.container.runtime": name]
        }
        let tasks: [SwarmTask] = field.schedule().sorted { $0.id < $1.id }
        try #require(tasks.count == 4)
        #expect(tasks.map { $0.nodeID ?? "" } == ["b", "b", "", "a"])
        #expect(tasks[2].status.err == "no suitable node (missing runtime on 2 nodes)")
    }
}
