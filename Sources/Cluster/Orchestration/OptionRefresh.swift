import Admission
import Store
import SwarmModel

extension Workspace {
    /// Copies changed options that replace no task, and the edge's ports, into the live tasks, where agents read them.
    ///
    /// Returns false if the draft is full and the rest must wait for the next plan.
    mutating func refreshOptions(of service: Service) -> Bool {
        let options = service.spec.options
        let edgePorts: [TaskPort]? = RouteLabels.ports(of: service.spec)
        var refreshed: [SwarmTask] = []
        for task in awakeSlots(of: service).tasks {
            // A task that was rejected while it was prepared still waits for its restart delay.
            guard !task.isStopped || task.desiredState == .ready else { continue }
            var rows = task.options.differingRows(from: options).filter { !$0.replacesTasks }
            var hasNewPorts: Bool = task.edgePorts != edgePorts
            // A probe that comes with a new version may fail on the old one, which must serve until it is replaced.
            if !rows.isEmpty || hasNewPorts, !task.isUpToDate(with: service, on: store.nodes[task.nodeID ?? ""]) {
                rows.removeAll { $0.scope == .version }
                hasNewPorts = false
            }
            guard !rows.isEmpty || hasNewPorts || task.imposedRules != service.imposedRules else { continue }
            var (copy, labels) = (task, task.serviceLabels ?? [:])
            for row in rows { labels[row.label] = service.spec.labels?[row.label] }
            (copy.serviceLabels, copy.imposedRules) = (labels, service.imposedRules)
            if hasNewPorts { copy.edgePorts = edgePorts }
            refreshed.append(copy)
        }
        for task in refreshed.sorted(by: { $0.id < $1.id }) {
            guard draft.accepts(.task, task.id) else { return false }
            draft.put(.task(task))
        }
        return true
    }
}
