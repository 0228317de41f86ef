import ClusterSecurity
import Events
import FoundationEssentials
import Logging
import SwarmCore

/// The file that holds the undelivered events. It exists only while there are some.
struct WebhookFile: Sendable {
    private let path: String
    private let logger: Logger
    /// A thread of its own, so that a long queue delays none of the node's other files.
    private let writer = StateFiles()

    init(_ context: NodeContext) { (path, logger) = (context.paths.directory + "/webhook-queue.json", context.logger) }

    /// A damaged file must not keep the daemon from starting.
    func load() -> SavedWebhookQueue? {
        guard FileManager.default.fileExists(atPath: path) else { return nil }
        do {
            return try JSONDecoder().decode(SavedWebhookQueue.self, from: Data(contentsOf: URL(filePath: path)))
        } catch {
            logger.error("failed to read the undelivered webhook events", metadata: ["error": "\(error)"])
            return nil
        }
    }

    /// Never blocks. A queue that waits for the disk is replaced by a later one.
    func save(_ queue: WebhookQueue, cluster: String, epoch: UInt64, at now: Instant) {
        writer.save(path) { [path, logger] in
            do {
                if queue.count > 0 {
                    let saved: SavedWebhookQueue = queue.saved(cluster: cluster, epoch: epoch, at: now)
                    try ProtectedFile.replace(path, with: Array(JSONEncoder().encode(saved)))
                } else if FileManager.default.fileExists(atPath: path) {
                    try FileManager.default.removeItem(atPath: path)
                }
            } catch {
                logger.error(
                    "failed to save the undelivered webhook events; a restart would lose them",
                    metadata: ["error": "\(error)"])
            }
        }
    }

    func finish() async { await writer.finish() }
}
