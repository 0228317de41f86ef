import ClusterSecurity
import Edge
import HostSystem
import SwarmCore
import Synchronization
import VolumeEngines

/// Runs the ACME client lego for one order, in a directory that lasts as long as the order.
struct Lego: Sendable {
    private static let versionTimeout: Duration = .seconds(30)

    let transport: ACMETransport
    /// Nil for the installed one.
    var program: String?
    /// DNS records can take minutes to spread.
    var timeout: Duration = .seconds(900)

    private var settings: EdgeSettings { transport.settings }

    @concurrent func order(_ host: String) async -> Result<KeyPair, OrderFailure> {
        defer { transport.removeFolder() }
        do throws(ACMETransport.Failure) {
            return await order(host, as: try await ACMEAccount.register(settings.contact(for: host), transport))
        } catch {
            switch error {
            case .refused(let refusal):
                let failure: OrderFailure = refusal.failure(at: transport.now(), hiding: settings.environment)
                return .failure(failure.kind == .refused ? OrderFailure(.notSent, failure.message) : failure)
            case .unreachable(let reason):
                // lego's variables may give it a proxy or roots of its own.
                return await order(host, as: nil).mapError { failure in
                    guard failure.kind == .refused else { return failure }
                    return OrderFailure(
                        .refused, "\(failure.message). swarmd could not register the account: \(reason)")
                }
            }
        }
    }

    private func order(_ host: String, as account: ACMEAccount?) async -> Result<KeyPair, OrderFailure> {
        let (status, log): (Int32?, LegoLog)
        do throws(SwarmError) {
            let path: String
            if let program { path = program } else { path = try EngineProcess.find("lego") }
            let version: LegoCommand.Version = try await Self.version(of: path)
            let command = LegoCommand(version, host: host, settings, account: account?.url, in: transport.folder)
            (status, log) = try await run(prepare(command, path), readsOutput: version == .five)
        } catch { return .failure(OrderFailure(.notSent, error.description)) }
        if status == 0 { return readResult() }
        if let seen = log.awaited ?? (status == nil ? nil : log.finalRefusal) {
            let refusal: CARefusal = await account?.complete(seen, host: host) ?? seen
            if refusal.isTemporary {
                return .failure(refusal.failure(at: transport.now(), hiding: settings.environment))
            }
        }
        guard status != nil else { return .failure(log.timeout(after: timeout, hiding: settings.environment)) }
        return .failure(log.failure(hiding: settings.environment))
    }

    /// Asks each time, because the program can be replaced while the daemon runs.
    private static func version(of path: String) async throws(SwarmError) -> LegoCommand.Version {
        let text: Mutex<String> = Mutex("")
        let read: @Sendable (String) -> Void = { line in text.withLock { if $0.isEmpty { $0 = line } } }
        _ = try await Deadline.run(within: versionTimeout, "lego") { () throws(SwarmError) in
            try await EngineProcess(path, ["--version"]).run(onLine: read)
        }
        return LegoCommand.Version(reported: text.withLock { $0 })
    }

    private func prepare(_ command: LegoCommand, _ path: String) throws(SwarmError) -> EngineProcess {
        for (file, content) in command.files {
            try StateDirectory.make(String(file[..<(file.lastIndex(of: "/") ?? file.startIndex)]))
            try ProtectedFile.replace(file, with: Array(content.utf8))
        }
        var process: EngineProcess = EngineProcess(path, command.arguments)
        process.environment = transport.proxy.environment.map { "\($0)=\($1)" } + command.environment
        return process
    }

    /// The status is nil if lego was ended: after the timeout, or because it had begun to sit out a refusal.
    private func run(_ process: EngineProcess, readsOutput: Bool) async throws(SwarmError) -> (Int32?, LegoLog) {
        let log: Mutex<LegoLog> = Mutex(LegoLog())
        let (results, sink) = AsyncStream<Result<Int32, SwarmError>>.makeStream()
        let read: @Sendable (String) -> Void = { line in
            log.withLock {
                $0.read(line)
                if $0.awaited != nil { sink.finish() }
            }
        }
        let running: Task<Void, Never> = Task {
            do throws(SwarmError) {
                let outcome: EngineProcess.Outcome = try await process.run(
                    onLine: { if readsOutput { read($0) } }, onErrorLine: read)
                sink.yield(.success(outcome.status))
            } catch { sink.yield(.failure(error)) }
        }
        let first: Result<Int32, SwarmError>?? = await Deadline.value(within: timeout) {
            () async -> Result<Int32, SwarmError>? in
            for await result in results { return result }
            return nil
        }
        running.cancel()
        await running.value
        return (try first??.get(), log.withLock { $0 })
    }

    private func readResult() -> Result<KeyPair, OrderFailure> {
        let file: String = transport.folder + "/" + LegoCommand.result
        do throws(SwarmError) {
            return .success(try KeyPair(chain: UserFile.bytes(file + ".crt"), key: UserFile.bytes(file + ".key")))
        } catch { return .failure(OrderFailure(.refused, error.description)) }
    }
}
