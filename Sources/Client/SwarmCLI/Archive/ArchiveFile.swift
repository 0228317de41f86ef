import SwarmClient
import SwarmCore

#if canImport(Glibc)
    import Glibc
#endif

/// Where `export` and `save` put an archive: standard output, or a file that is there only once it is whole.
struct ArchiveFile {
    static let flag = Flag("output", short: "o", .string, "Write to a file, instead of STDOUT").offering(.files)

    private let path: String?
    private let console: Console

    /// Refuses what nothing can be written to, before the engine is asked.
    /// - Parameter failure: what is said before the reason.
    init(_ invocation: Invocation, _ failure: String) throws(CommandFailure) {
        path = invocation.flag("output").flatMap { $0.isEmpty ? nil : $0 }
        console = invocation.console
        guard let path else {
            guard !console.isTerminal else {
                throw CommandFailure("cowardly refusing to save to a terminal. Use the -o flag or redirect")
            }
            return
        }
        let folder = CopyPlace.parent(path)
        guard LocalFile.isFolder(folder) == true else {
            throw CommandFailure("\(failure): invalid output path: directory \"\(folder)\" does not exist")
        }
        // A device or a pipe would be gone, with a file in its place.
        guard LocalFile.isPlain(path) != false else {
            throw CommandFailure("\(failure): invalid output path: \"\(path)\" must be a regular file")
        }
    }

    func write(_ archive: EngineStream) async throws {
        guard let path else {
            for try await part in archive { console.write(bytes: part) }
            return
        }
        let unfinished = "\(path).\(getpid()).part"
        let descriptor = unsafe Glibc.open(unfinished, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw Self.failure("open", path) }
        defer { close(descriptor) }
        do {
            for try await part in archive { try LocalFile.write(part, to: descriptor, path) }
            guard unsafe rename(unfinished, path) == 0 else { throw Self.failure("rename", path) }
        } catch {
            unsafe unlink(unfinished)
            throw error
        }
    }

    private static func failure(_ call: String, _ path: String) -> SwarmError {
        SwarmError(.unknown, "\(call) \(path): \(LocalFile.reason(errno))")
    }
}
