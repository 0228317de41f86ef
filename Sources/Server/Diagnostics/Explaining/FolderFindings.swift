import Reports
import Store
import SwarmModel

/// Why tasks wait for the node on whose disk their service has written to a bind mount.
struct FolderFindings {
    let context: ExplainContext

    /// The tasks are of one service.
    func waiting(_ tasks: [SwarmTask]) -> ExplainFinding {
        let message: String = context.sentence(
            tasks, "waits for the node with its folder", "wait for the nodes with their folders")
        var finding: ExplainFinding = context.finding(.problem, .volumes, "folder-node", message, tasks: tasks)
        finding.details = context.lines(tasks) { "\(context.label($0)): \($0.status.err ?? "pending")" }
        let service: String = context.serviceName(of: tasks[0])
        let label: String = "--label-add \(ServiceOptionTable.prefix)volume.on-loss=start-empty"
        finding.remedies = [
            "Bring that node back, or copy the folder to another one and run "
                + "`swarmctl service reassign --node NODE \(service) \(tasks[0].slot ?? 1)`.",
            "If every node has the same files there, free the service with \(context.update(service, label)).",
        ]
        return finding
    }
}
