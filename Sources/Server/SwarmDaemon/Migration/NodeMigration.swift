import ContainerdRuntime
import LinuxNetwork
import Logging
import SwarmCore

/// Converts the files that any release has stored on this node. It runs before anything else reads them.
///
/// Each step finds its work by looking at the files, and gives up an old form only once the new one is whole. So a
/// crash can interrupt it anywhere, and the next start does the rest. Release 0.5 reads everything that the steps
/// write, so a node can still be downgraded. ``SettingsMigration`` comes earlier, because it finds the directories.
struct NodeMigration {
    struct Step {
        let name: String
        let run: () throws -> Void
    }

    let steps: [Step]
    private let logger: Logger

    init(dataDirectory: String, runDirectory: String, logger: Logger) {
        let containers = ContainerMigration(dataDirectory: dataDirectory, runDirectory: runDirectory, logger: logger)
        self.logger = logger
        steps = [
            Step(name: "held DOCKER-USER tables") { try UserChainMigration.recordHeldTables(in: dataDirectory) },
            Step(name: "held firewall") { try FirewallHold(dataDirectory: dataDirectory).record() },
            Step(name: "container logs") { try containers.moveLogs() },
        ]
    }

    /// A step that fails leaves the old files, and stops neither the others nor the daemon: the disk may be full.
    func run() {
        for step in steps {
            do { try step.run() } catch {
                logger.warning(
                    "failed to convert an earlier release's files; they are kept, and the next start tries again",
                    metadata: ["step": "\(step.name)", "error": "\(error)"])
            }
        }
    }
}
