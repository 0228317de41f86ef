/// The output of `swarmd --version`. Scripts/package reads the package's version from it.
package enum DaemonVersion {
    /// `commit` is empty unless the program was packaged.
    package static func line(commit: String) -> String {
        "swarmd version \(MachineFacts.version), commit \(commit.isEmpty ? "unknown (not packaged)" : commit)"
    }
}
