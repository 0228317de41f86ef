import Glibc
package import NameService
import NIOCore
import Synchronization

/// The host's resolv.conf.
///
/// The file is read again when it is needed, rather than watched. This works for every way in which it can change:
/// a write in place, a rename, a new symbolic link or link target, and a mount.
package final class HostResolverFile: Sendable {
    /// Queries reuse the last read for this long.
    private static let maximumAge = TimeAmount.milliseconds(100)
    /// A file that becomes empty or missing is probably being rewritten. Its old content stays in use for this long.
    private static let rewriteGrace = TimeAmount.seconds(1)
    private static let maximumBytes = 64 << 10

    private struct State {
        var content: [UInt8] = []
        var configuration = HostResolverFile.parse([])
        var nextRead = NIODeadline.distantPast
        var emptySince: NIODeadline?
    }

    private let path: String
    private let state = Mutex(State())

    package init(path: String = "/etc/resolv.conf") {
        self.path = path
        _ = read()
    }

    /// The configuration as the file has it now.
    package func read() -> ResolverConfiguration { state.withLock { reload(&$0, at: .now()) } }

    /// The configuration as the file had it at most 100 ms ago.
    func recent() -> ResolverConfiguration {
        let now = NIODeadline.now()
        return state.withLock { now < $0.nextRead ? $0.configuration : reload(&$0, at: now) }
    }

    private func reload(_ state: inout State, at now: NIODeadline) -> ResolverConfiguration {
        let content = readContent()
        state.nextRead = now + Self.maximumAge
        state.emptySince = content.isEmpty ? state.emptySince ?? now : nil
        let isBeingRewritten = state.emptySince.map { now - $0 < Self.rewriteGrace } ?? false
        if content != state.content, !isBeingRewritten {
            (state.content, state.configuration) = (content, Self.parse(content))
        }
        return state.configuration
    }

    private func readContent() -> [UInt8] {
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard descriptor >= 0 else { return [] }
        defer { close(descriptor) }
        var buffer = [UInt8](repeating: 0, count: Self.maximumBytes)
        let count = unsafe Glibc.read(descriptor, &buffer, Self.maximumBytes)
        return Array(buffer.prefix(max(count, 0)))
    }

    private static func parse(_ content: [UInt8]) -> ResolverConfiguration {
        var configuration = ResolverConfiguration(parsing: String(decoding: content, as: UTF8.self))
        // The default of resolv.conf(5).
        if configuration.nameservers.isEmpty { configuration.nameservers = ["127.0.0.1"] }
        return configuration
    }
}
