import APITypes
import Compose
import SwarmClient
import SwarmCore
import SwarmModel

/// The part of `stack plan` that says what would become of the data in each mount.
enum StackMounts {
    /// Empty for Docker Engine, which lacks the route, and for a viewer.
    static func review(_ plan: StackPlan, _ client: EngineClient) async -> MountReport {
        let changes: [StackPlan.Change] = plan.changes.filter { $0.kind == .service }
        var review = MountReview(services: plan.services.sorted { $0.key < $1.key }.map(\.value))
        review.removed = changes.filter { $0.action == .remove }.map(\.name)
        review.keepingTasks = Set(plan.services.keys).subtracting(changes.filter(\.restartsTasks).map(\.name)).sorted()
        return (try? await client.reviewMounts(review)) ?? MountReport()
    }

    static func table(_ mounts: [MountVerdict]) -> [String] {
        let rows: [[String]] = mounts.map {
            [$0.service, $0.path, $0.source.isEmpty ? "(\($0.kind.rawValue))" : $0.source, $0.fate.text, $0.backupText]
        }
        guard !rows.isEmpty else { return [] }
        let table = Table([["SERVICE", "MOUNT", "SOURCE", "DATA", "BACKUP"]] + rows.map { $0.map(\.printable) })
        return table.text.split(separator: "\n").map(String.init)
    }
}
