import Store
import SwarmModel

/// Names the project's files that a failed task got read-only, although its stack file mounts them without `:ro`.
enum ReadOnlyFiles {
    private static let maximumNamed: Int = 5

    static func remedies(for task: SwarmTask, _ ending: TaskEnding, _ context: ExplainContext) -> [String] {
        switch ending {
        case .failed(.exit, _), .failed(.unhealthy, _): break
        default: return []
        }
        let container: ContainerSpec? = task.spec.containerSpec
        let files: [(labels: [String: String]?, file: ReferencedFile?)] =
            (container?.configs ?? []).map { (context.store.configs[$0.configID]?.spec.labels, $0.file) }
            + (container?.secrets ?? []).map { (context.store.secrets[$0.secretID]?.spec.labels, $0.file) }
        let targets: Set<String> = Set(
            files.filter { $0.labels?[StackLabel.askedWritable] != nil }.compactMap(\.file?.name))
        guard !targets.isEmpty else { return [] }
        let names: String = targets.sorted().prefix(maximumNamed).joined(separator: ", ")
        return [
            "The project's files at \(names) are read-only. If the task has to write there (\"Read-only file "
                + "system\"), give that mount `x-swarmd: {as: volume}` in the stack file."
        ]
    }
}
