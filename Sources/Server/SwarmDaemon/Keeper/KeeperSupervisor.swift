import ContainerdRuntime
import DNSServer
import Dispatch
import Glibc
import HostSystem
import Logging
import NameService
import SwarmCore
import Synchronization

/// Adopts or starts the keeper, keeps its state current, and replaces it when it exits, hangs or is of another release.
///
/// `@unchecked Sendable`: the variables belong to `queue`, whose order is the order of the messages.
final class KeeperSupervisor: OutputPipeObserver, @unchecked Sendable {
    private static let checkInterval: Duration = .seconds(2)
    /// The least time between two starts, for a keeper that fails again and again.
    private static let launchInterval: DispatchTimeInterval = .milliseconds(500)
    /// A killed daemon stays connected until the kernel has ended its last thread. The attempts are 100 ms apart.
    private static let adoptionAttemptsMax: Int = 300

    private let files: KeeperFiles
    private let logger: Logger
    private let queue: DispatchQueue = DispatchQueue(label: "swarmd.keeper")
    private let counts: Mutex<QueryCounts> = Mutex(.zero)
    private var state: KeeperState = KeeperState()
    private var keeper: KeeperProcess?
    private var exitSource: (any DispatchSourceRead)?
    private var nextLaunch: DispatchTime = .now()
    private var hasLaunchFailed: Bool = false

    init(_ files: KeeperFiles, logger: Logger) {
        self.files = files
        self.logger = logger
    }

    /// Returns the pump, which now reads the running containers' pipes. Call it before any API socket is opened.
    ///
    /// - Throws: `.conflict` if another daemon uses the keeper.
    func start() throws -> LogPump {
        let pump: LogPump = LogPump(observer: self)
        try queue.sync {
            try adopt()
            pump.takeOver(Array(state.pipes.values), allowsCompression: true)
        }
        queue.async { [self] in
            if keeper?.runsThisProgram != true { launch() }
            checkPeriodically()
        }
        return pump
    }

    /// At most two seconds old.
    var recentCounts: QueryCounts { counts.withLock { $0 } }

    func currentState() async -> KeeperState { await onQueue { self.state } }

    /// Returns when all earlier changes are in effect, or are kept for the next keeper.
    func synchronize() async { await onQueue { self.check() } }

    /// Applies the changes and synchronizes.
    func update(directory: ServiceDirectory, _ changes: [KeeperMessage]) async {
        await onQueue { [self] in
            let update: DirectoryUpdate = DirectoryUpdate(from: state.directory, to: directory)
            // The caller's value shares its storage with the next one, which makes that comparison quick.
            state.directory = directory
            if !update.isEmpty { withKeeper { try $0.connection.send(KeeperMessage(.records(update: update))) } }
            for change in changes { apply(change) }
            if !update.isEmpty || !changes.isEmpty { check() }
        }
    }

    func pipeOpened(_ pipe: OutputPipe) {
        queue.async { [self] in
            guard state.pipes[pipe.settings.path]?.descriptor !== pipe.descriptor else { return }
            apply(KeeperMessage(.pipe(settings: pipe.settings), [pipe.descriptor]))
        }
    }

    func pipeClosed(path: String) { queue.async { self.apply(KeeperMessage(.pipeClosed(path: path))) } }

    private func onQueue<Value: Sendable>(_ work: @escaping @Sendable () -> Value) async -> Value {
        await withCheckedContinuation { continuation in queue.async { continuation.resume(returning: work()) } }
    }

    private func apply(_ change: KeeperMessage) {
        state.apply(change)
        withKeeper { try $0.connection.send(change) }
    }

    // MARK: Supervision

    private func adopt(attempt: Int = 1) throws {
        guard let found = KeeperProcess(socket: files.socket) else { return }
        do {
            state = try found.request(.hello(apiSockets: [])).state
            use(found)
            logger.info("using the running keeper", metadata: ["process.id": "\(found.id)"])
        } catch let error as SwarmError where error.code == .conflict {
            guard attempt < Self.adoptionAttemptsMax else { throw error }
            usleep(100_000)
            try adopt(attempt: attempt + 1)
        } catch {
            kill(found, after: error)
        }
    }

    /// A keeper of another release stays in use if this fails.
    private func launch() {
        nextLaunch = .now() + Self.launchInterval
        do {
            let new: KeeperProcess = try KeeperProcess.launch(files, state: state)
            use(new)
            hasLaunchFailed = false
            logger.info("keeper started", metadata: ["process.id": "\(new.id)"])
        } catch {
            if keeper == nil { queue.asyncAfter(deadline: nextLaunch) { self.launch() } }
            // Updates name positions, and that keeper may hold the records in another order.
            let all: DirectoryUpdate = DirectoryUpdate(from: ServiceDirectory(), to: state.directory)
            withKeeper { try $0.connection.send(KeeperMessage(.records(update: all))) }
            guard !exchange(&hasLaunchFailed, with: true) else { return }
            logger.error(
                "failed to start the keeper, which answers the containers' DNS queries; see its log",
                metadata: ["error": "\(error)", "log": "\(files.log)"])
        }
    }

    private func use(_ new: KeeperProcess?) {
        exitSource?.cancel()
        (keeper, exitSource) = (new, nil)
        guard let handle = new?.handle else { return }
        exitSource = DispatchSource.makeReadSource(fileDescriptor: handle.number, queue: queue)
        exitSource?.setEventHandler { self.check() }
        exitSource?.setCancelHandler { withExtendedLifetime(handle) {} }
        exitSource?.resume()
    }

    private func checkPeriodically() {
        queue.asyncAfter(deadline: .now() + Ticks.delay(every: Self.checkInterval) / .seconds(1)) { [self] in
            check()
            checkPeriodically()
        }
    }

    private func check() {
        withKeeper { keeper in
            let new: QueryCounts = try keeper.request(.sync).counts
            counts.withLock { $0 = new }
        }
    }

    /// Replaces the keeper if `work` fails. Queries wait in the sockets meanwhile, since the daemon holds them too.
    private func withKeeper(_ work: (KeeperProcess) throws -> Void) {
        guard let keeper else { return }
        do {
            try work(keeper)
        } catch {
            kill(keeper, after: error)
            use(nil)
            queue.asyncAfter(deadline: nextLaunch) { self.launch() }
        }
    }

    private func kill(_ keeper: KeeperProcess, after error: any Error) {
        logger.warning(
            "the keeper failed; restarting it",
            metadata: ["process.id": "\(keeper.id)", "error": "\(error)", "log": "\(files.log)"])
        keeper.kill()
    }
}
