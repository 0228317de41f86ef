import CLinux
import Glibc

/// An installed program that is run for its output.
struct SystemProgram {
    static let directories = ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"]
    static let timeout: Duration = .seconds(10)
    static let maximumOutputBytes = 16 << 20

    let path: String

    /// Returns nil if the program is not installed.
    init?(_ name: String) {
        let candidates = Self.directories.map { $0 + "/" + name }
        guard let path = candidates.first(where: { unsafe access($0, X_OK) == 0 }) else { return nil }
        self.path = path
    }

    /// Blocks until the program has ended. Returns nil if it fails, takes too long or prints too much.
    func output(_ arguments: String...) -> String? {
        let words = unsafe ([path] + arguments).map { unsafe strdup($0) } + [nil]
        defer { unsafe words.forEach { unsafe free($0) } }
        var process: pid_t = 0
        let pipe = unsafe clinux_spawn_piped(path, words, &process)
        guard pipe >= 0 else { return nil }
        let bytes = Self.readToEnd(pipe)
        close(pipe)
        if bytes == nil { kill(process, SIGKILL) }
        var status: Int32 = -1
        while unsafe waitpid(process, &status, 0) < 0, errno == EINTR {}
        return status == 0 ? bytes.map { String(decoding: $0, as: UTF8.self) } : nil
    }

    private static func readToEnd(_ descriptor: Int32) -> [UInt8]? {
        let deadline = ContinuousClock.now + timeout
        var bytes: [UInt8] = []
        var buffer = [UInt8](repeating: 0, count: 1 << 16)
        while ContinuousClock.now < deadline, bytes.count <= maximumOutputBytes {
            var request = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
            guard unsafe poll(&request, 1, 250) > 0 else { continue }
            let count = unsafe read(descriptor, &buffer, 1 << 16)
            if count == 0 { return bytes }
            if count > 0 { bytes += buffer[..<count] }
        }
        return nil
    }
}
