import ClusterSecurity
import Glibc
package import SwarmCore

/// The step of the node's migration that writes the file of ``UserChainHold``.
package enum UserChainMigration {
    /// Holds every table if a daemon has used the directory without writing the file, and none if it is new.
    ///
    /// It must come before anything else is written to the directory.
    package static func recordHeldTables(in dataDirectory: String) throws(SwarmError) {
        func exists(_ name: String) -> Bool { unsafe access(dataDirectory + "/" + name, F_OK) == 0 }
        let name = "docker-user-held"
        guard exists("."), !exists(name) else { return }
        let held = isUsed(dataDirectory) ? FilterTable.allCases : []
        try ProtectedFile.replace(dataDirectory + "/" + name, with: held.flatMap { ($0.rawValue + "\n").utf8 })
    }

    /// Whether a daemon has run on the directory.
    static func isUsed(_ dataDirectory: String) -> Bool {
        ["format-version", "swarm", "containers"].contains { unsafe access(dataDirectory + "/" + $0, F_OK) == 0 }
    }
}
