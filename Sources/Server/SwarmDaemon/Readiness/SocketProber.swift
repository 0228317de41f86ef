import ContainerdRuntime
import Execution
import Glibc
import LinuxNetwork
import SwarmCore
import SwarmModel

/// The TCP and HTTP checks of readiness probes and health checks.
struct SocketProber: NetworkProbing {
    private static let listeners = ListenerReader()

    /// The addresses of a task on the host's network.
    var hostAddresses: @Sendable () -> [String]

    func run(_ check: ProbeCheck, at location: ProbeTarget.Location) async -> ProbeOutcome {
        do throws(ProbeConnection.Failure) {
            switch check {
            case .tcp(let port):
                close(try await connect(to: port, at: location).descriptor)
                return .passed
            case .http(let target):
                let connection: ProbeConnection = try await connect(to: target.port, at: location)
                return await HTTPProbe.get(target, over: connection)
            case .command: return .inconclusive("a command needs a container")
            }
        } catch {
            return error.isNodeFault ? .inconclusive(error.reason) : .failed(error.reason)
        }
    }

    func sockets(in namespace: String?, of processes: [Int]) async -> [BoundSocket]? {
        let owner: ConnectionCounter.Owner = namespace.map { .namespace(path: $0) } ?? .processes(processes)
        let query = ListenerReader.Query(owner, tcpPorts: [], needsUDP: false)
        let found: [ListenerReader.Socket]? = await Self.listeners.read([query])[0]
        return found?.map { BoundSocket($0.address, TaskPort($0.port, isUDP: $0.isUDP)) }
    }

    /// Tries each address that a task's server may listen on, until one accepts.
    func connect(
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
}
