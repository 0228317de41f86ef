import ClusterSecurity
import Glibc
package import SwarmCore

/// Whether published ports still bypass the host's firewall, as they did before the node was upgraded.
///
/// The firewall might lock out today's clients, so it applies only once the swarm has the newest feature level.
package struct FirewallHold: Sendable {
    private static let mark = "held\n"

    private let directory: String
    private var file: String { directory + "/firewall-held" }

    package init(dataDirectory: String) { directory = dataDirectory }

    /// A full disk can keep the migration from writing the file.
    package var isHeld: Bool { Sysctl.readFile(file).map { !$0.isEmpty } ?? UserChainMigration.isUsed(directory) }

    /// The step of the node's migration. It holds if a daemon has used the directory without writing the file.
    package func record() throws(SwarmError) {
        guard unsafe access(directory, F_OK) == 0, unsafe access(file, F_OK) != 0 else { return }
        try ProtectedFile.replace(file, with: UserChainMigration.isUsed(directory) ? Array(Self.mark.utf8) : [])
    }

    package func release() throws(SwarmError) { try ProtectedFile.replace(file, with: []) }
}
