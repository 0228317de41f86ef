import ContainerdRuntime
import Execution
import SwarmCore
import SwarmModel

/// Checks real sockets and runs real commands.
struct SystemProber: Prober {
    var runCheck: @Sendable (_ command: [String], _ containerID: String, _ timeout: Duration) async -> CheckOutcome
    /// The addresses of a task on the host's network.
    var hostAddresses: @Sendable () -> [String]

    func run(_ check: ProbeCheck, at location: ProbeTarget.Location, commandTimeout: Duration) async -> ProbeOutcome {
        guard case .command(let text) = check else {
            return await SocketProber(hostAddresses: hostAddresses).run(check, at: location)
        }
        guard case .container(let id, _, _) = location else { return .failed("there is no container") }
        return await run(text, in: id, timeout: commandTimeout)
    }

    private func run(_ command: String, in containerID: String, timeout: Duration) async -> ProbeOutcome {
        // With the trap, a shell that times out waits for its child. Otherwise the child would become a zombie of the
        // container's first process, which may never collect it.
        let script: String = "trap 'exit 143' TERM; " + command
        switch await runCheck(["/bin/sh", "-c", script], containerID, timeout) {
        case .exited(let result):
            guard result.exitCode != 0 else { return .passed }
            let isSilent: Bool = result.output.allSatisfy(\.isWhitespace)
            return .failed("exit code \(result.exitCode)" + (isSilent ? "" : ": \(result.output)"))
        case .timedOut: return .timedOut(after: timeout)
        case .cannotStart(let reason): return .failed(reason)
        case .unknown(let reason): return .inconclusive(reason)
        }
    }
}

extension SystemProber {
    init(runtime: ContainerdRuntimeService, sockets: SocketProber) {
        self.init(runCheck: { await runtime.runCheck($0, in: $1, timeout: $2) }, hostAddresses: sockets.hostAddresses)
    }
}
