import Compose
import HostSystem
import SwarmCore

#if canImport(Glibc)
    import Glibc
#endif

/// The real file system under a stack's files.
///
/// Only ordinary files are read, so that a name in a stack file cannot make the program wait for ever; pipes that the
/// shell has opened (`-c <(command)`) are the exception.
struct StackDisk: StackFiles {
    init() {}

    func read(_ path: String, atMost limit: Int) throws(SwarmError) -> [UInt8] {
        // A common default for an optional file: `env_file: ${EXTRA:-/dev/null}`.
        if path == "/dev/null" { return [] }
        let isInput = path == "-"
        let descriptor = isInput ? STDIN_FILENO : try open(path)
        defer { if !isInput { close(descriptor) } }
        guard let bytes = Posix.readAll(descriptor, limit: limit) else {
            throw SwarmError(.unknown, "read \(isInput ? "standard input" : path): \(SystemError(errno))")
        }
        // One byte more than asked for tells that there is more.
        return Array(bytes.prefix(limit + 1))
    }

    func resolved(_ path: String) -> String { Posix.realPath(path) ?? path }

    private func open(_ path: String) throws(SwarmError) -> CInt {
        // What has no writer would block being opened.
        let descriptor = unsafe Glibc.open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard descriptor >= 0 else {
            let code: SwarmError.Code = errno == EACCES ? .permissionDenied : .notFound
            throw SwarmError(code, "open \(path): \(SystemError(errno))")
        }
        var status = stat()
        let kind = unsafe fstat(descriptor, &status) == 0 ? status.st_mode & S_IFMT : 0
        let isOpened = resolvesToDescriptor(path)
        guard kind == S_IFREG || isOpened && (kind == S_IFIFO || kind == S_IFCHR) else {
            close(descriptor)
            throw SwarmError(
                .invalidArgument,
                "open \(path): \(kind == S_IFDIR ? "is a directory" : "is not a regular file")",
                reason: kind == S_IFDIR ? .isDirectory : nil)
        }
        _ = fcntl(descriptor, F_SETFL, fcntl(descriptor, F_GETFL) & ~O_NONBLOCK)
        return descriptor
    }

    private func resolvesToDescriptor(_ path: String) -> Bool {
        ["/dev/fd/", "/proc/self/fd/"].contains { path.hasPrefix($0) } || path == "/dev/stdin"
    }
}
