import Dispatching
package import Store
import SwarmCore
package import SwarmModel

/// The new connections that the nodes have counted for a service's canary.
package struct CanaryMeasurement: Sendable, Equatable {
    private var stable: UInt64 = 0
    private var canary: UInt64 = 0
    private var answered: Set<ObjectID> = []

    package init() {}

    package mutating func add(stable: UInt64, canary: UInt64, from node: ObjectID) {
        // A node's answer is input: the limit keeps the sums and the share from overflowing.
        let limit: UInt64 = 1 << 48
        self.stable = min(self.stable + min(stable, limit), limit)
        self.canary = min(self.canary + min(canary, limit), limit)
        answered.insert(node)
    }

    /// The service's canary with these counts; nil if it has none.
    package func report(on service: Service, in store: ObjectStore) -> CanaryReport? {
        guard let progress = service.canary else { return nil }
        let steps: [CanaryStep] = service.spec.options.canarySteps
        let serving: [SwarmTask] = store.tasks(ofService: service.id).filter { task in
            TaskEndpoint(seenFromAfar: task, on: store.nodes[task.nodeID ?? ""])?.isServing == true
        }
        let new: Int = serving.count(where: service.routesAsCanary)
        var report: CanaryReport = CanaryReport(
            state: "starting", step: min(progress.step + 1, steps.count), steps: steps.map(\.description),
            share: progress.share(canaryTasks: new, stableTasks: serving.count - new))
        (report.canaryTasks, report.stableTasks) = (new, serving.count - new)
        if progress.isPromoted || progress.step >= steps.count {
            report.state = "promoted"
        } else if let start = progress.holdingSince {
            report.stepEndsAt = steps[progress.step].hold.map { start + $0 }
            report.state = report.stepEndsAt == nil ? UpdateStatus.promotionNotice : "holding"
        }
        (report.canaryConnections, report.stableConnections) = (canary, stable)
        let total: UInt64 = canary + stable
        if total > 0 { report.measuredShare = Share(hundredths: Int((canary * 10_000 + total / 2) / total)) }
        report.unansweredNodes = store.nodes.sorted.filter { !answered.contains($0.id) }
            .map { $0.description.hostname ?? $0.id }.sorted()
        return report
    }
}
