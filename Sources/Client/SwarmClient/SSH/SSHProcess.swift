import Glibc
import SwarmCore

/// One run of the system's `ssh`, with a connection as its standard input and output.
struct SSHProcess {
    /// How much of the end of ssh's error output is kept.
    private static let errorBytesMax = 4096
    private static let pollMilliseconds: CInt = 100
    /// util-linux's launcher, which has the kernel end ssh when this process ends, however that happens.
    private static let launcher = ["/usr/bin/setpriv", "--pdeathsig", "TERM", "--"]

    let id: pid_t
    private let errorOutput: CInt

    /// The calling thread must live until `wait` returns, because the parent-death signal is tied to it.
    init(_ destination: SSHDestination, connection: CInt) throws(SwarmError) {
        var pair: [CInt] = [-1, -1]
        guard unsafe socketpair(AF_UNIX, SSHRelay.socketType, 0, &pair) == 0 else { throw Self.failure(errno) }
        defer { close(pair[1]) }
        var actions = unsafe posix_spawn_file_actions_t()
        unsafe posix_spawn_file_actions_init(&actions)
        defer { unsafe posix_spawn_file_actions_destroy(&actions) }
        for (source, target) in [(connection, STDIN_FILENO), (connection, STDOUT_FILENO), (pair[1], STDERR_FILENO)] {
            unsafe posix_spawn_file_actions_adddup2(&actions, source, target)
        }

        let hasLauncher = unsafe access(Self.launcher[0], X_OK) == 0
        var (blocked, defaults) = (sigset_t(), sigset_t())
        unsafe sigemptyset(&blocked)
        unsafe sigemptyset(&defaults)
        unsafe sigaddset(&defaults, SIGPIPE)
        // ssh shares our terminal so that it can prompt. Ctrl-C is ours to handle: `run` forwards it through ssh.
        if hasLauncher { for number in [SIGINT, SIGQUIT] { unsafe sigaddset(&blocked, number) } }
        var attributes = posix_spawnattr_t()
        unsafe posix_spawnattr_init(&attributes)
        defer { unsafe posix_spawnattr_destroy(&attributes) }
        unsafe posix_spawnattr_setsigmask(&attributes, &blocked)
        unsafe posix_spawnattr_setsigdefault(&attributes, &defaults)
        unsafe posix_spawnattr_setflags(&attributes, Int16(POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF))

        let words = (hasLauncher ? Self.launcher : []) + ["ssh"] + destination.arguments
        let pointers: [UnsafeMutablePointer<CChar>?] = unsafe words.map { unsafe strdup($0) } + [nil]
        defer { for index in words.indices { unsafe free(pointers[index]) } }
        var id: pid_t = 0
        let code = unsafe posix_spawnp(&id, words[0], &actions, &attributes, pointers, environ)
        guard code == 0 else {
            close(pair[0])
            throw Self.failure(code)
        }
        (self.id, errorOutput) = (id, pair[0])
    }

    /// Blocks until ssh exits, and returns why it failed, or nil if it succeeded.
    func wait() -> String? {
        defer { close(errorOutput) }
        var (output, status, isOpen) = ([UInt8](), CInt(0), true)
        // A ProxyCommand or a ControlMaster can keep the error output open after ssh has exited.
        while true {
            let result = unsafe waitpid(id, &status, isOpen ? WNOHANG : 0)
            let hasExited = result == id || result < 0 && errno != EINTR
            var request = pollfd(fd: errorOutput, events: Int16(POLLIN), revents: 0)
            if isOpen, unsafe poll(&request, 1, hasExited ? 0 : Self.pollMilliseconds) > 0 {
                var chunk = [UInt8](repeating: 0, count: 64 << 10)
                let count = unsafe read(errorOutput, &chunk, chunk.count)
                isOpen = count > 0 || count < 0 && errno == EINTR
                output = (output + chunk.prefix(max(count, 0))).suffix(Self.errorBytesMax)
            }
            if hasExited { return status == 0 ? nil : Self.explanation(status: status, output) }
        }
    }

    private static func explanation(status: CInt, _ output: [UInt8]) -> String {
        let text = String(decoding: output, as: UTF8.self).split(whereSeparator: \.isNewline).joined(separator: "\n")
        let (signal, code) = (status & 0x7f, status >> 8 & 0xff)
        var summary = signal == 0 ? "ssh exited with status \(code)" : "ssh was ended by signal \(signal)"
        if code == 127 {
            summary += ". This machine needs ssh, and the remote host needs swarmctl or docker in its PATH"
        } else if text.contains("unknown command") {
            summary += ". Upgrade swarmctl on the remote host"
        }
        return text.isEmpty ? summary : "\(summary):\n\(text)"
    }

    private static func failure(_ code: CInt) -> SwarmError {
        let remedy = code == ENOENT ? ". Install an OpenSSH client" : ""
        return SwarmError(.unavailable, "failed to run ssh: \(unsafe String(cString: strerror(code)))\(remedy)")
    }
}
