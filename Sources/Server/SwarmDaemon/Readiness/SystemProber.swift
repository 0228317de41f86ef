import ContainerdRuntime
import Execution
import Glibc
import SwarmCore
import SwarmModel

/// Checks real sockets and runs real commands.
struct SystemProber: Prober {
    var runCheck: @Sendable (_ command: [String], _ containerID: String, _ timeout: Duration) async -> CheckOutcome
    /// The addresses of a task on the host's network.
    var hostAddresses: @Sendable () -> [String]

    func run(_ check: ProbeCheck, at location: ProbeTarget.Location, commandTimeout: Duration) async -> ProbeOutcome {
        do throws(ProbeConnection.Failure) {
            switch check {
            case .tcp(let port):
                close(try await connect(to: port, at: location).descriptor)
                return .passed
            case .http(let target):
                let connection: ProbeConnection = try await connect(to: target.port, at: location)
                return await HTTPProbe.get(target, over: connection)
            case .command(let text):
                guard case .container(let id, _, _) = location else { return .failed("there is no container") }
                return await run(text, in: id, timeout: commandTimeout)
            }
        } catch {
            return error.isNodeFault ? .inconclusive(error.reason) : .failed(error.reason)
        }
    }

    /// Tries each address that a task's server may listen on, until one accepts.
    private func connect(
        to port: UInt16, at location: ProbeTarget.Location
    ) async throws(ProbeConnection.Failure) -> ProbeConnection {
        switch location {
        case .external(let address):
            return try await ProbeConnection.open(to: address.description, port: port, in: nil, isLocal: false)
        case .container(_, let namespace, let addresses):
            do {
                return try await ProbeConnection.open(to: "127.0.0.1", port: port, in: namespace)
            } catch  where !error.isNodeFault {
                for address in (namespace == nil ? hostAddresses() : addresses) + ["::1"] where !Task.isCancelled {
                    if let connection = try? await ProbeConnection.open(to: address, port: port, in: namespace) {
                        return connection
                    }
                }
                throw error
            }
        }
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
    init(runtime: ContainerdRuntimeService, peers: some PeerNetwork) {
        self.init(
            runCheck: { await runtime.runCheck($0, in: $1, timeout: $2) },
            hostAddresses: { peers.addresses().interfaces.map(\.address.description) })
    }
}
