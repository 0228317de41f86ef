import APITypes
import Compose
package import EngineHTTP
import Glibc
import HostSystem
import LibCrypto
import NIOHTTP1
import SwarmCore
import SwarmModel
import Synchronization

/// Runs operations as processes, so that no file can delay or crash the daemon.
///
/// A process calls the API on a socket of its own, where its one-time token stands for the caller. So each step gets
/// the checks and the audit record that it would get from the command line.
package final class OperationRunner: Sendable {
    private struct Running {
        let process: OperationProcess
        let authorization: String
        let caller: Principal
    }

    package let socket: String
    private let operations = Mutex<OperationTable>(OperationTable())
    private let running = Mutex<[String: Running]>([:])
    private let uploads = AsyncPool(
        PoolLimits(
            "uploads of this manager's running operations", unit: .bytes, places: 96 << 20, share: 32 << 20,
            reserved: 24 << 20, hold: nil))

    package init(socket: String) { self.socket = socket }

    var table: OperationTable { operations.withLock { $0 } }

    /// The API for the processes' socket.
    package func protect(_ api: Router) -> Router {
        var router: Router = api
        router.authenticate = { [self] _, head in
            let given: String? = head.headers.first(name: "authorization")
            guard let caller = running.withLock({ $0.values.first { $0.authorization == given }?.caller }) else {
                throw APIError(.unauthorized, "the operation has ended, or the manager has restarted")
            }
            try await api.revocation?.confirm(caller)
            return caller
        }
        return router
    }

    /// The task gives the report. It goes on when the request ends. A plan in it shows no variable of `sources`.
    func start(
        _ operation: StackOperation, _ order: OperationOrder, hiding sources: [StoredSource]
    ) throws -> Task<JSONValue, Never> {
        let (id, token): (String, String) = (operation.id, Hexadecimal.encode(SecureRandom.bytes(32)))
        let place: AsyncPool.Place = try place(for: order, of: operation.caller)
        try operations.withLock { try $0.add(operation) }
        let process: OperationProcess
        do { process = try OperationProcess(socket: socket, token: token) } catch {
            operations.withLock { $0.finish(id, ["Error": .string(error.message)]) }
            throw error
        }
        running.withLock {
            $0[id] = Running(process: process, authorization: "Bearer " + token, caller: operation.caller)
        }
        return Task.detached { [self] in
            var report: JSONValue = await Worker().run(process, order) { bytes in
                self.operations.withLock { table in
                    table.change(id) { $0.output = ($0.output + bytes).suffix(StackOperation.maximumOutputBytes) }
                }
            }
            running.withLock { $0[id] = nil }
            place.release()
            if let plan = report["Plan"] { report["Plan"] = StoredValues(sources).hidden(in: plan) }
            operations.withLock { $0.finish(id, report) }
            return report
        }
    }

    /// An order stays in memory until its operation ends.
    private func place(for order: OperationOrder, of caller: Principal) throws(SwarmError) -> AsyncPool.Place {
        let maps: [[String: String]] = [order.source?.files ?? [:], order.source?.variables ?? [:]]
        let texts: [String?] = [
            order.data, order.base, order.registry?.server, order.registry?.username, order.registry?.password,
            order.edge?.caCertificates, order.edge?.flags.joined(),
        ]
        let bytes: Int =
            maps.reduce(0) { $0 + SwarmLimit.size(ofLabels: $1) } + texts.reduce(0) { $0 + ($1?.utf8.count ?? 0) }
        do { return try uploads.take(for: caller.poolOwner, weight: bytes) } catch {
            throw SwarmError(.unavailable, error.message)
        }
    }

    /// Acts like Ctrl-C.
    func stop(_ id: String) {
        operations.withLock { $0.change(id) { $0.wasAskedToStop = true } }
        running.withLock { $0[id]?.process.child.send(SIGINT) }
    }

    package func killAll() { running.withLock { for entry in $0.values { entry.process.child.kill() } } }
}

/// A thread that waits for one process.
private actor Worker {
    private let thread = BlockingThread(niceness: 10)

    nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe thread.asUnownedSerialExecutor() }

    func run(_ process: OperationProcess, _ order: OperationOrder, output: @Sendable ([UInt8]) -> Void) -> JSONValue {
        process.run(order, output: output)
    }
}
