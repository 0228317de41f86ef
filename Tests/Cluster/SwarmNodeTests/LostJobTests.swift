import Store
import SwarmModel
import Testing

@Suite struct LostJobTests {
    @Test(arguments: [("on-failure", "n2"), ("none", "n1")])
    func `a job leaves a lost node unless it must not run twice`(condition: String, node: String) throws {
        var swarm = PlacementSwarm(nodes: 1)
        try swarm.create("job", 1) {
            $0.mode = ServiceMode(replicatedJob: ReplicatedJobMode(maxConcurrent: 1, totalCompletions: 1))
            $0.taskTemplate.restartPolicy = RestartPolicy(condition: condition, maxAttempts: 1)
        }
        swarm.addNode()
        try swarm.changeNode("n1") { $0.status.state = "down" }
        let wanted = swarm.store.tasks.sorted.filter { $0.desiredState == .complete }
        #expect(wanted.map(\.nodeID) == [node] && wanted.first?.startAfter == nil)
    }
}
