import Glibc
import HostSystem
import Ports
import SwarmCore

/// The FIFOs of a container's output. They are opened before its task is created, because the shim waits for a reader.
///
/// The owner must call either `attach` or `close`.
struct OutputPipes {
    let stdout: String
    /// Empty for a terminal, which has one output.
    let stderr: String
    private var readers: [(descriptor: Int32, stream: LogLine.Stream)] = []

    init(in directory: String, hasTerminal: Bool) throws(SwarmError) {
        try Directory.make(directory)
        (stdout, stderr) = (directory + "/stdout", hasTerminal ? "" : directory + "/stderr")
        do throws(SwarmError) {
            for (path, stream) in [(stdout, LogLine.Stream.stdout), (stderr, .stderr)] where !path.isEmpty {
                readers.append((try Self.openPipe(path), stream))
            }
        } catch {
            close()
            throw error
        }
    }

    private static func openPipe(_ path: String) throws(SwarmError) -> Int32 {
        guard unsafe mkfifo(path, 0o600) == 0 || errno == EEXIST else {
            throw SwarmError(.internal, "cannot create the pipe \(path): \(SystemError(errno))")
        }
        let descriptor = unsafe open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC)
        guard descriptor >= 0 else {
            throw SwarmError(.resourceExhausted, "cannot open the pipe \(path): \(SystemError(errno))")
        }
        return descriptor
    }

    /// The pump owns the descriptors afterwards.
    func attach(to pump: LogPump, containerID: String, file: LogFile) {
        let pipes = readers.compactMap { reader in
            let isError = reader.stream == .stderr
            let settings = OutputPipe.Settings(
                path: isError ? stderr : stdout, containerID: containerID, isStandardError: isError,
                log: file.destination)
            return SharedDescriptor(reader.descriptor).map { OutputPipe(settings, descriptor: $0) }
        }
        pump.add(pipes, to: file)
    }

    func close() {
        for reader in readers { Glibc.close(reader.descriptor) }
    }
}
