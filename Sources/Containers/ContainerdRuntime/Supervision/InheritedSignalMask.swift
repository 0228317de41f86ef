import CLinux
import Glibc
import Logging
import SwarmCore

/// Handles the processes that an earlier swarmd left running with signals blocked.
///
/// That swarmd passed its thread's signal mask to containerd, which passed it to every shim, runc and container.
/// containerd can be restarted without affecting containers. A shim cannot, so its execs are corrected one by one.
enum InheritedSignalMask {
    /// In the environment of a containerd that started with an empty mask, and so also in that of its shims.
    ///
    /// `/proc/PID/status` cannot tell: the Go runtime blocks signals in some of its threads on purpose.
    static let cleanMarker = "SWARMD_CLEAN_SIGNAL_MASK=1"

    /// A process can have only one tracer.
    private static let shimTurns = Turnstile(limit: 1)

    /// Whether a containerd of swarmd's own, or one of its shims, has the inherited mask.
    static func affects(_ process: pid_t) -> Bool {
        guard let environment = TextFile.read("/proc/\(process)/environ"), !environment.isEmpty else { return false }
        return !environment.split(separator: "\0").contains(cleanMarker[...])
    }

    /// Runs `start`, which makes the shim of `container` run runc. If the shim is affected, runc gets an empty mask.
    static func startExec(
        in container: ContainerProcess, logger: Logger, _ start: @Sendable () async throws(SwarmError) -> Int
    ) async throws(SwarmError) -> Int {
        guard let shim = container.shim, affects(shim) else { return try await start() }
        return try await shimTurns.pass(container.containerID) { () throws(SwarmError) -> Int in
            guard let tracer = unsafe clinux_unblock_children_begin(shim) else {
                logger.warning(
                    "failed to unblock signals for an exec in a container from an earlier swarmd; recreate it",
                    metadata: ["error": "\(SystemText.error(errno))", "container.id": "\(container.containerID)"])
                return try await start()
            }
            defer { unsafe clinux_unblock_children_end(tracer) }
            return try await start()
        }
    }
}
