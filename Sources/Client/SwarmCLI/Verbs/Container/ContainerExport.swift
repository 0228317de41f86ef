import SwarmClient

/// `swarmctl export`.
extension ContainerVerbs {
    static let export = Command(
        "export", "Export a container's filesystem as a tar archive", usage: "[OPTIONS] CONTAINER",
        arguments: .exactly(1), flags: [ArchiveFile.flag]
    ) { invocation in
        let file = try ArchiveFile(invocation, "failed to export container")
        let container = invocation.arguments[0]
        try await file.write(try await invocation.client.stream(.get, "/containers/\(container)/export"))
    }
}
