import Archives
import SwarmClient
package import SwarmCore

/// The tar archive of `context export` and `context import`.
package enum ContextArchive {
    private static let tlsDirectory = "tls/docker"

    package static func encode(_ context: DockerContext) throws(SwarmError) -> [UInt8] {
        var archive = try TarEncoder.file("meta.json", mode: 0o600, content: Array(context.document.compact.utf8))
        for (name, bytes) in context.tlsFiles.sorted(by: { $0.key < $1.key }) {
            archive += try TarEncoder.file("\(tlsDirectory)/\(name)", mode: 0o600, content: bytes)
        }
        return archive + TarEncoder.end
    }

    /// Takes only the files of a context. No name in the archive is used as a path.
    package static func decode(_ bytes: [UInt8]) throws(SwarmError) -> DockerContext {
        guard !bytes.starts(with: "PK".utf8) else {
            throw SwarmError(
                .invalidArgument, "zip archives are not supported. Unpack it and use `swarmctl context create`")
        }
        var (files, name) = ([String: [UInt8]](), "")
        for event in try TarDecoder().events(in: bytes) {
            switch event {
            case .entry(let entry):
                name = String(entry.name.trimmingPrefix("./"))
                files[name] = []
            case .data(let part): files[name, default: []] += part
            case .skipped: continue
            }
        }
        guard let metadata = files["meta.json"] else {
            throw SwarmError(.invalidArgument, "invalid context archive: it has no meta.json")
        }
        var context = try DockerContext(document: try JSONValue(parsing: metadata))
        for file in DockerContext.tlsFileNames { context.tlsFiles[file] = files["\(tlsDirectory)/\(file)"] }
        return context
    }
}
