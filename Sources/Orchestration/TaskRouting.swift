import SwarmModel

extension SwarmTask {
    /// Whether the task serves, and every live node has it in its balancers and DNS records.
    ///
    /// The leader asks for that confirmation only for tasks that start during an update or replace a task of a drained
    /// node. Other tasks, and tasks on no network, count as routed as soon as they serve.
    var isRoutedEverywhere: Bool {
        status.state == .running && !status.isWithdrawn && status.isNotReady != true && awaitsRouting != true
    }
}
