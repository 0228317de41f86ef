import Glibc
import HostSystem
import SwarmCore
import Synchronization

/// The processes of one ``EngineProcess``. Any thread may cancel it, also before the start.
final class ProcessGroup: Sendable {
    /// `id` is nil once the group is killed: after its leader is reaped, the ID may be another's.
    private let state = Mutex<(id: Int32?, cancelledAt: ContinuousClock.Instant?)>((nil, nil))

    var cancelledAt: ContinuousClock.Instant? { state.withLock { $0.cancelledAt } }

    /// Returns nil if the group is cancelled already.
    func start(_ program: Program) throws(SwarmError) -> ChildProcess? {
        guard cancelledAt == nil else { return nil }
        var program: Program = program
        program.hasOwnSession = true
        let child: ChildProcess
        do { child = try program.start() } catch { throw SwarmError(errno: error.code, "cannot start \(program.name)") }
        state.withLock { $0.id = child.id }
        return child
    }

    func cancel(with signal: Int32) {
        state.withLock { state in
            state.cancelledAt = .now
            if let id: Int32 = state.id { Glibc.kill(-id, signal) }
        }
    }

    /// Call it before the leader is reaped.
    func kill() { state.withLock { if let id: Int32 = $0.id.take() { Glibc.kill(-id, SIGKILL) } } }

    /// The processor time that its living processes have used.
    func processorTicks() -> Int {
        guard let id: Int32 = state.withLock({ $0.id }) else { return 0 }
        let members: [Int32] = SystemFile.names(in: "/proc").compactMap { Int32($0) }.filter { getpgid($0) == id }
        return members.reduce(0) { ticks, process in
            // proc_pid_stat(5): the user and system times are the 12th and 13th fields after the name.
            let fields: Substring = SystemFile.text("/proc/\(process)/stat").split(separator: ")").last ?? ""
            return fields.split(separator: " ").dropFirst(11).prefix(2).compactMap { Int($0) }.reduce(ticks, +)
        }
    }
}
