import CLinux
import FoundationEssentials
import Glibc
import HostSystem
package import Logging
package import SwarmCore

/// Starts a containerd of our own, adopts one that a former daemon left, and starts it again when it dies.
///
/// Containers do not depend on it: their shims go on, and a new containerd finds them by its state directory.
package actor ContainerdSupervisor {
    package nonisolated let socket: String
    nonisolated let log: ContainerdLog
    private let root: String
    private let state: String
    private let logger: Logger
    private var watcher: Task<Void, Never>?
    private var isStopping = false
    private var isStarting = false
    private var isReplacing = false
    private(set) var processID: pid_t?
    private let configured: RuntimeConfiguration
    /// Keeps the file of the containerd that last came up, which may since have been deleted.
    private var executable: SharedDescriptor?

    private static let poller = DescriptorPoller()
    /// How long a containerd may take to make its socket.
    private static let startTimeout = Duration.seconds(120)

    package init(dataDirectory: String, runDirectory: String, logger: Logger) {
        self.init(RuntimeConfiguration(dataDirectory: dataDirectory, runDirectory: runDirectory), logger: logger)
    }

    init(_ configuration: RuntimeConfiguration, logger: Logger) {
        let (dataDirectory, runDirectory) = (configuration.dataDirectory, configuration.runDirectory)
        configured = configuration
        root = dataDirectory + "/containerd"
        state = runDirectory + "/containerd"
        socket = runDirectory + "/containerd.sock"
        log = ContainerdLog(path: root + "/containerd.log")
        self.logger = logger
    }

    private var configurationPath: String { state + "/config.toml" }
    private var processFile: String { state + "/containerd.pid" }

    /// Has a directory for each task of the namespace.
    nonisolated func bundleDirectory(of namespace: String) -> String {
        "\(state)/io.containerd.runtime.v2.task/\(namespace)"
    }

    /// The file that the running containerd was started from.
    var program: ProgramFile? { executable.flatMap { ProgramFile("/proc/\(getpid())/fd/\($0.number)") } }

    /// Returns once a containerd answers on ``socket``.
    package func start() async throws(SwarmError) {
        try makeDirectories()
        if let adopted = runningProcess() {
            processID = adopted
            executable = Self.keep("/proc/\(adopted)/exe")
            logger.info("using the running containerd", metadata: ["process.id": "\(adopted)"])
            try await waitForSocket()
        } else {
            // No download is ever resumed, and containerd never collects one whose name a power loss has taken.
            try? FileManager.default.removeItem(atPath: root + "/io.containerd.content.v1.content/ingest")
            try await launch(RuntimePrograms(configured).containerd())
        }
        watcher = Task { await self.watch() }
    }

    /// Restarts containerd from another file. If that one does not come up, it starts the former again, and throws.
    /// - Returns: false if this is not the moment for it.
    func replace(with file: ProgramFile) async throws(SwarmError) -> Bool {
        guard !isStopping, !isStarting, let old = processID else { return false }
        isReplacing = true
        defer { isReplacing = false }
        await terminate(old)
        do { try await launch(file) } catch {
            if let failed = processID { await terminate(failed) }
            // If this fails too, the watcher goes on trying.
            try? await launch(program)
            throw error
        }
        return true
    }

    /// Leaves containerd and the containers running; `everything` ends containerd too.
    package func stop(everything: Bool) async {
        isStopping = true
        watcher?.cancel()
        guard everything, let processID else { return }
        await terminate(processID)
        unsafe unlink(processFile)
    }

    /// What a containerd that does not answer is doing.
    func activity() -> ContainerdWatchdog.Observation {
        guard !isStarting, !isReplacing, let processID else { return .unknown }
        let threads = "/proc/\(processID)/task/"
        let states = ((try? Directory.names(in: threads)) ?? []).compactMap { ProcessTable.state(in: threads + $0) }
        return states.isEmpty ? .unknown : states.contains { $0 == "R" || $0 == "D" } ? .busy : .idle
    }

    /// Ends containerd, which the watcher then starts again. SIGQUIT makes it write its stacks to its log.
    func restartHungProcess() async {
        guard !isStopping, !isReplacing, let processID else { return }
        logger.error(
            "containerd is hung; restarting it. Containers keep running",
            metadata: ["process.id": "\(processID)", "log": "\(log.path)"])
        let isStopped = ProcessTable.state(in: "/proc/\(processID)") == "T"
        await terminate(processID, with: isStopped ? SIGKILL : SIGQUIT)
    }

    private func terminate(_ process: pid_t, with first: Int32 = SIGTERM) async {
        for signal in [first, SIGKILL] where isAlive(process) {
            kill(process, signal)
            for _ in 0..<200 where isAlive(process) { try? await Task.sleep(for: .milliseconds(20)) }
        }
    }

    private func makeDirectories() throws(SwarmError) {
        do {
            for path in [root, state] {
                try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
            }
            try Data(configuration.utf8).write(to: URL(filePath: configurationPath))
        } catch {
            throw SwarmError(.unavailable, "cannot prepare \(root) and \(state) for containerd", cause: "\(error)")
        }
    }

    private var configuration: String {
        let unused = [
            "grpc.v1.cri", "snapshotter.v1.aufs", "snapshotter.v1.btrfs", "snapshotter.v1.devmapper",
            "snapshotter.v1.zfs", "snapshotter.v1.native", "monitor.v1.cgroups", "internal.v1.restart",
            "internal.v1.opt", "internal.v1.tracing", "tracing.processor.v1.otlp",
            // Plugins of containerd 1.7 and 2. Every version ignores the names that it does not know.
            "cri.v1.images", "cri.v1.runtime", "podsandbox.controller.v1.podsandbox", "nri.v1.nri",
            "monitor.container.v1.restart",
        ].map { "\"io.containerd.\($0)\"" }.joined(separator: ", ")
        return """
            version = 2
            root = "\(root)"
            state = "\(state)"
            disabled_plugins = [\(unused)]
            oom_score = \(OOMScore.protected)
            [grpc]
              address = "\(socket)"
            [plugins."io.containerd.gc.v1.scheduler"]
              # containerd 1.6 wakes after a collection's duration divided by this, so on a fast disk the default of
              # 0.02 keeps it busy. swarmd asks for a collection itself when it has removed something.
              pause_threshold = 0.002
            [timeouts]
              # A starting containerd kills the container of a shim that takes longer to answer. The default is 5s.
              "io.containerd.timeout.shim.load" = "90s"

            """
    }

    /// The file only saves the search: a daemon may have been killed before it could write it.
    private func runningProcess() -> pid_t? {
        let recorded = TextFile.read(processFile).flatMap { pid_t($0.filter(\.isNumber)) }
        if let recorded, usesConfiguration(recorded) { return recorded }
        // Another daemon may have the same path in a mount namespace of its own.
        let found = ProcessTable.all().first {
            usesConfiguration($0) && FileIdentity("/proc/\($0)/root" + state) == FileIdentity(state)
        }
        if let found { try? Data("\(found)\n".utf8).write(to: URL(filePath: processFile)) }
        return found
    }

    private func usesConfiguration(_ process: pid_t) -> Bool {
        TextFile.read("/proc/\(process)/cmdline")?.hasSuffix("containerd\0--config\0\(configurationPath)\0") == true
            && isAlive(process)
    }

    private func isAlive(_ process: pid_t) -> Bool {
        var status: Int32 = 0
        // Our own child is reaped here; an adopted one only probed.
        let reaped = unsafe waitpid(process, &status, WNOHANG)
        if reaped >= 0 { return reaped == 0 }
        // A zombie, which init has not reaped yet, still accepts signals but has no executable.
        return kill(process, 0) == 0 && (unsafe access("/proc/\(process)/exe", F_OK) == 0 || errno != ENOENT)
    }

    private static func keep(_ path: String) -> SharedDescriptor? {
        unsafe SharedDescriptor(open(path, O_RDONLY | O_CLOEXEC))
    }

    /// Returns once it has made its socket.
    private func launch(_ file: ProgramFile?) async throws(SwarmError) {
        unsafe unlink(socket)
        guard let file else {
            throw SwarmError(.unavailable, "containerd is not installed: apt-get install containerd runc")
        }
        let (log, kept) = (log.path, Self.keep(file.path))
        let searchPath = configured.programDirectories.joined(separator: ":")
        // After a downgrade, release 0.5 would restart a containerd that lacks the second variable.
        var command = Program(
            file.path, ["--config", configurationPath],
            environment: ["PATH=" + searchPath, "SWARMD_CLEAN_SIGNAL_MASK=1"])
        // The next daemon recognizes it by this name.
        if !file.path.hasSuffix("containerd") { command.name = "containerd" }
        let process = try command.startDetached(logFile: log).id
        processID = process
        try? Data("\(process)\n".utf8).write(to: URL(filePath: processFile))
        logger.info("containerd started", metadata: ["process.id": "\(process)", "log": "\(log)"])
        try await waitForSocket()
        executable = kept
    }

    private func waitForSocket() async throws(SwarmError) {
        isStarting = true
        defer { isStarting = false }
        let began = ContinuousClock.now
        while ContinuousClock.now < began + Self.startTimeout, !Task.isCancelled {
            if unsafe clinux_unix_socket_accepts(socket) != 0 { return }
            if let processID, !isAlive(processID) { break }
            try? await Task.sleep(for: min(.milliseconds(5) + began.duration(to: .now) / 50, .seconds(1)))
        }
        throw SwarmError(
            .unavailable, "containerd did not come up on \(socket); see \(log.path)")
    }

    private func watch() async {
        var backoff = Backoff(initial: .milliseconds(100), maximum: .seconds(5))
        var generator = SystemRandomNumberGenerator()
        while !Task.isCancelled && !isStopping {
            if let processID, let handle = SharedDescriptor(clinux_pidfd_open(processID)), isAlive(processID) {
                _ = await Self.poller.wait(for: .readable, on: [handle.number])
                withExtendedLifetime(handle) {}
            }
            // Also paces the loop where the kernel gives no handle.
            try? await Task.sleep(for: .milliseconds(100))
            guard !isStopping, !isReplacing, let current = processID, !isAlive(current) else { continue }
            logger.warning("containerd exited; restarting it", metadata: ["process.id": "\(current)"])
            do {
                // Only ``ContainerdUpgrade`` moves on to another file, which may be unable to adopt the containers.
                let known = program
                try await launch(RuntimePrograms(configured).containerd(sameAs: known) ?? known)
                backoff.reset()
            } catch {
                logger.error("failed to start containerd", metadata: ["error": "\(error)"])
                try? await Task.sleep(for: backoff.next(using: &generator))
            }
        }
    }
}
