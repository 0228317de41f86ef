import CLinux
import ContainerdRuntime
import DNSServer
import FoundationEssentials
import Glibc
import HostSystem
import NIOCore
import NameService
import SwarmCore

/// The process `swarm-keeper`. It always answers the containers' DNS queries, and logs their output while no daemon
/// runs. Other threads do both; the main thread blocks on the daemon's messages.
@MainActor
package final class Keeper {
    /// How long a new keeper waits for the daemon that started it.
    private static let firstContactMilliseconds: Int32 = 30_000
    /// How often a keeper without a daemon checks whether it is still needed.
    private static let checkMilliseconds: Int32 = 100
    /// How long a replaced keeper goes on with its TCP connections and forwarded queries.
    private static let drainTime: Duration = .seconds(5)

    private let files: KeeperFiles
    private let listener: SharedDescriptor
    private let socketFile: FileIdentity?
    private let names: NameServer
    private let pump: LogPump = LogPump()
    private var state: KeeperState = KeeperState()

    /// Runs the keeper and exits if the program was started under the keeper's name. Returns otherwise.
    package static func runIfInvoked(as program: String) async {
        let suffix: String = "/" + KeeperFiles.processName
        guard program.hasSuffix(suffix) else { return }
        _ = signal(SIGPIPE, SIG_IGN)
        NIOSingletons.groupLoopCountSuggestion = min(max(1, System.coreCount / 2), 4)
        // As containerd: the kernel should kill a container first.
        OOMScore.protectThisProcess()
        do {
            try await Keeper(KeeperFiles(directory: String(program.dropLast(suffix.count)))).run()
            DaemonProcess.exit(code: 0)
        } catch {
            print("\(KeeperFiles.processName): \(error)")
            DaemonProcess.exit(code: 1)
        }
    }

    private init(_ files: KeeperFiles) throws(SwarmError) {
        let path: String = files.initialSocket(of: getpid())
        unsafe unlink(path)
        guard let listener = SharedDescriptor(unsafe clinux_unix_listen(path)) else {
            throw SwarmError(.unavailable, "cannot listen on \(path): \(SystemError(errno))")
        }
        (self.files, self.listener, socketFile) = (files, listener, FileIdentity(path))
        names = try NameServer(host: HostResolverFile())
    }

    private var isCurrent: Bool { FileIdentity(files.socket) == socketFile }

    private func run() async throws {
        defer {
            pump.stop(hasSuccessor: false)
            unsafe unlink(files.initialSocket(of: getpid()))
        }
        guard listener.isReadable(withinMilliseconds: Self.firstContactMilliseconds) else { return }
        while let daemon = nextDaemon() {
            for pipe in pump.stop(hasSuccessor: true) { state.pipes[pipe.settings.path] = pipe }
            do {
                try await serve(daemon)
            } catch let error as SwarmError where error.code == .unavailable {
                // The daemon has exited, or has replaced this keeper.
            }
            guard isCurrent else {
                await names.stopListening()
                return try await Task.sleep(for: Self.drainTime)
            }
            // A compression could still be running when the next daemon opens the files. That daemon catches up.
            pump.takeOver(Array(state.pipes.values), allowsCompression: false)
            state.pipes = [:]
        }
    }

    /// Waits for a daemon. Nil if the keeper should exit.
    private func nextDaemon() -> KeeperConnection? {
        while true {
            guard listener.isReadable(withinMilliseconds: Self.checkMilliseconds) else {
                if !isNeeded, !listener.isReadable(withinMilliseconds: 0) { return nil }
                continue
            }
            switch accept() {
            case (let client, .hello)?: return client
            case (let client, .stop)?:
                try? client.send(done)
                return nil
            default: continue
            }
        }
    }

    private var isNeeded: Bool { isCurrent && (!state.resolvers.isEmpty || !pump.isIdle) }

    /// Returns a new client and its first message.
    private func accept() -> (KeeperConnection, KeeperMessage.Body)? {
        guard let socket = SharedDescriptor(clinux_unix_accept(listener.number)) else {
            // Without a free descriptor, the listener stays readable.
            usleep(UInt32(Self.checkMilliseconds) * 1000)
            return nil
        }
        guard socket.isReadable(withinMilliseconds: KeeperConnection.timeoutSeconds * 1000) else { return nil }
        let client: KeeperConnection = KeeperConnection(socket: socket)
        return (try? client.receive()).map { (client, $0.body) }
    }

    private var done: KeeperMessage { KeeperMessage(.done(counts: QueryCounts(names.counters))) }

    /// Ends only by throwing.
    private func serve(_ daemon: KeeperConnection) async throws {
        for message in state.messages + [done] { try daemon.send(message) }
        clinux_trim_heap()
        while true {
            if SharedDescriptor.firstReadable(of: [daemon.socket, listener], milliseconds: -1) === listener {
                try? accept()?.0.send(KeeperMessage(.busy))
                continue
            }
            let message: KeeperMessage = try daemon.receive()
            state.apply(message)
            switch message.body {
            case .records: await names.replaceDirectory(state.directory)
            case .resolver(let id, _): try await attachResolver(of: id)
            case .resolverClosed(let id): await names.detach(id)
            // A dead daemon's remaining messages must still be read.
            case .sync: try? daemon.send(done)
            default: break
            }
        }
    }

    /// A failure ends the keeper, and the daemon starts another.
    private func attachResolver(of id: String) async throws(SwarmError) {
        guard let resolver = state.resolvers[id] else { return }
        do {
            try await names.attach(id, resolver.settings, sockets: resolver.sockets)
        } catch {
            throw SwarmError(.internal, "cannot start the DNS resolver of container \(id)", cause: "\(error)")
        }
    }
}
