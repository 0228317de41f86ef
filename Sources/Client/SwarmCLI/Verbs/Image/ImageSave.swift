import SwarmClient

extension ImageVerbs {
    static let save = Command(
        "save", "Save one or more images to a tar archive (streamed to STDOUT by default)",
        usage: "[OPTIONS] IMAGE [IMAGE...]", arguments: .atLeast(1), flags: [ArchiveFile.flag]
    ) { invocation in
        let file = try ArchiveFile(invocation, "failed to save image")
        let names = Query(invocation.arguments.map { (name: "names", value: $0) })
        try await file.write(try await invocation.client.stream(.get, "/images/get", names))
    }
}
