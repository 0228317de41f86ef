import APITypes

/// The daemon's version, which equals that of its package.
package struct DaemonVersion: Sendable, Equatable {
    /// `gitTIME.COMMIT`, or empty unless the program was packaged.
    private let build: String

    package init(build: String) { self.build = build }

    var text: String { build.isEmpty ? Release.version : "\(Release.version)+\(build)" }
    var commit: String { String(build.drop { $0 != "." }.dropFirst()) }

    /// The output of `swarmd --version`. Scripts/package reads the release from it.
    package var line: String {
        "swarmd version \(Release.version), commit \(commit.isEmpty ? "unknown (not packaged)" : commit)"
    }
}
