import Execution
import SwarmCore
package import SwarmModel

/// What the peering gateway asks about this node's tasks.
extension AgentMachine {
    /// Nil for a standalone container.
    package func task(inContainer id: String) -> SwarmTask? { taskIDsByContainer[id].flatMap { tasks[$0] } }
    package func stack(ofTask id: ObjectID) -> String? { tasks[id]?.serviceLabels?[StackLabel.namespace] }

    /// Nil unless the task takes traffic.
    package func servingContainer(ofTask id: ObjectID) -> String? {
        machines[id].flatMap { $0.isServing ? $0.containerID : nil }
    }
}
