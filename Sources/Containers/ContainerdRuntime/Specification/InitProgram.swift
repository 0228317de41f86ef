import FoundationEssentials
import SwarmCore

/// The small static program that runs as process 1 with `--init` and reaps orphans.
enum InitProgram {
    /// Each takes its command after `--`.
    private static let places = [
        "/usr/bin/docker-init", "/usr/libexec/docker/docker-init", "/usr/bin/tini-static", "/usr/bin/catatonit",
        "/usr/libexec/podman/catatonit",
    ]

    static var path: String? { places.first { FileManager.default.isExecutableFile(atPath: $0) } }

    static let missing = SwarmError(
        .failedPrecondition,
        "the service asks for an init process (--init), but this node has no init program: apt-get install tini")
}
