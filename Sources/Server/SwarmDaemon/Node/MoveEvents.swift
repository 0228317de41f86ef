import Store
import SwarmModel
import SwarmNode

extension EventHub {
    /// Publishes the start and the end of each move that rebalancing makes.
    @NodeLoop func publishMoves(in commit: Commit, _ driver: NodeDriver) {
        for change in commit.changes {
            let event = SwarmEvent(moveIn: change, at: commit.time) {
                driver.store.nodes[$0]?.description.hostname ?? $0
            }
            if let event { publish(event) }
        }
    }
}
