import CLinux
import CNetlink
import Glibc
import HostSystem
import Overlay
import SwarmCore

/// One `wireguard-go` process, which serves one device.
///
/// It runs in a session of its own and outlives the daemon. The next daemon finds it by its control socket, which also
/// carries its keys. Its calls block.
final class UserspaceWireGuard {
    /// The program has this directory built in.
    private static let socketDirectory = "/var/run/wireguard"
    private static let timeout: Duration = .seconds(10)
    private static let responseBytesMax = 16 << 20
    private static let logBytesMax = 1 << 20

    private let name: String
    private let logFile: String
    /// Set while the process is this daemon's child, which must be reaped.
    private var child: pid_t?

    init(device name: String, logFile: String) { (self.name, self.logFile) = (name, logFile) }

    private var socketPath: String { "\(Self.socketDirectory)/\(name).sock" }

    /// The process that listens on the control socket.
    var process: pid_t? {
        guard let descriptor = connect() else { return nil }
        defer { close(descriptor) }
        // struct ucred
        var (credentials, length) = ([Int32](repeating: 0, count: 3), socklen_t(12))
        guard unsafe getsockopt(descriptor, SOL_SOCKET, SO_PEERCRED, &credentials, &length) == 0 else { return nil }
        return credentials[0] > 0 ? credentials[0] : nil
    }

    /// Returns once the process has created its TUN device on the host, and answers.
    func start(_ program: String) throws(SwarmError) {
        // The variable suppresses the advice to use the kernel's implementation.
        let environment = ["WG_PROCESS_FOREGROUND=1", "LOG_LEVEL=error"]
        let process = try Program(program, ["--foreground", name], environment: environment)
            .startDetached(logFile: logFile).id
        child = process
        protectFromOOMKiller(process)
        guard wait(until: { hasExited(process) || (try? read()) != nil }), child != nil else {
            throw SwarmError(.unavailable, "\(program) did not start; see \(logFile)")
        }
    }

    /// The process takes a random port when it considers its device up, which it checks once a second. Only from that
    /// moment does it report a port that is in use.
    func waitUntilListening() throws(SwarmError) {
        guard wait(until: { ((try? read())?.port ?? 0) != 0 }) else {
            throw SwarmError(.deadlineExceeded, "wireguard-go did not bring up \(name); see \(logFile)")
        }
    }

    func stop() {
        for process in Set([process, child].compactMap(\.self)) where !hasExited(process) {
            // It has nothing to save, and may be hanging.
            kill(process, SIGKILL)
            _ = wait { hasExited(process) }
        }
        unsafe unlink(socketPath)
    }

    /// The process logs every packet that it cannot send.
    func trimLog() {
        let descriptor = unsafe open(logFile, O_WRONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return }
        defer { close(descriptor) }
        if lseek(descriptor, 0, SEEK_END) > Self.logBytesMax { _ = ftruncate(descriptor, 0) }
    }

    func read() throws(SwarmError) -> ObservedDevice { try send(UserspaceProtocol.readRequest) }

    /// Throws `.conflict` if the port is in use.
    func apply(_ change: DeviceChange) throws(SwarmError) { _ = try send(UserspaceProtocol.request(change)) }

    // MARK: The process

    private func hasExited(_ process: pid_t) -> Bool {
        guard process == child else {
            // A zombie that init has not reaped yet has no executable.
            return unsafe access("/proc/\(process)/exe", F_OK) != 0 && errno == ENOENT
        }
        var status: Int32 = 0
        guard unsafe waitpid(process, &status, WNOHANG) != 0 else { return false }
        child = nil
        return true
    }

    /// The same score as containerd's: under memory pressure, containers go first.
    private func protectFromOOMKiller(_ process: pid_t) {
        let descriptor = unsafe open("/proc/\(process)/oom_score_adj", O_WRONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return }
        _ = unsafe write(descriptor, "-500", 4)
        close(descriptor)
    }

    private func wait(until condition: () -> Bool) -> Bool {
        let deadline = ContinuousClock.now + Self.timeout
        while !condition() {
            guard ContinuousClock.now < deadline else { return false }
            usleep(10_000)
        }
        return true
    }

    // MARK: The control socket

    private func connect() -> Int32? {
        let descriptor = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { return nil }
        // struct timeval
        let limit: [Int] = [Int(Self.timeout.components.seconds), 0]
        for option in [SO_RCVTIMEO, SO_SNDTIMEO] {
            _ = unsafe setsockopt(descriptor, SOL_SOCKET, option, limit, socklen_t(2 * MemoryLayout<Int>.size))
        }
        // struct sockaddr_un
        let family = unsafe withUnsafeBytes(of: sa_family_t(AF_UNIX)) { unsafe Array($0) }
        let address = family + socketPath.utf8 + [0]
        let status = unsafe address.withUnsafeBytes { raw in
            unsafe Glibc.connect(
                descriptor, raw.baseAddress?.assumingMemoryBound(to: sockaddr.self), socklen_t(raw.count))
        }
        if status == 0 { return descriptor }
        close(descriptor)
        return nil
    }

    private func send(_ request: String) throws(SwarmError) -> ObservedDevice {
        let failure = SwarmError(.unavailable, "wireguard-go does not answer on \(socketPath)")
        guard let descriptor = connect() else { throw failure }
        defer { close(descriptor) }
        var unsent = Array(request.utf8)
        while !unsent.isEmpty {
            let count = unsafe Glibc.send(descriptor, unsent, unsent.count, Int32(MSG_NOSIGNAL))
            guard count > 0 || errno == EINTR else { throw failure }
            unsent.removeFirst(max(count, 0))
        }
        var (response, buffer) = ([UInt8](), [UInt8](repeating: 0, count: 65_536))
        while response.suffix(2) != [UInt8(ascii: "\n"), UInt8(ascii: "\n")] {
            let count = unsafe recv(descriptor, &buffer, 65_536, 0)
            guard count > 0 || count < 0 && errno == EINTR, response.count < Self.responseBytesMax else {
                throw failure
            }
            response += buffer.prefix(max(count, 0))
        }
        return try UserspaceProtocol.parse(response: String(decoding: response, as: UTF8.self))
    }
}
