import Execution
import SwarmCore
import SwarmModel
import SwarmNode

extension TaskRunner {
    /// Returns true if the container lacks its identity. `start` is then performed again once it has one.
    func awaitsIdentity(_ task: ObjectID, _ id: String, _ driver: NodeDriver, then start: AgentEffect) -> Bool {
        guard let found = driver.machine?.agent.task(inContainer: id), found.options.containerIdentity else {
            return false
        }
        return identities.holdsBack(found, in: id) { [generation = driver.generation] failure in
            guard generation == driver.generation else { return }
            guard let failure else { return self.perform(start) }
            let reason: String = "cannot get the task's identity: \(failure)"
            driver.step(.agent(.task(task, .failed(.startContainer, reason))), of: generation)
        }
    }
}
