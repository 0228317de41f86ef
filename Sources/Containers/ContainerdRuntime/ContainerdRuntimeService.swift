import ContainerdAPI
import Execution
import FoundationEssentials
import GRPCCore
import Glibc
import HostSystem
package import Logging
package import Ports
import RegistryClient
package import SwarmCore
import SwarmModel
import SwiftProtobuf

/// Containers on containerd and runc.
package actor ContainerdRuntimeService {
    let configuration: RuntimeConfiguration
    let logger: Logger
    let supervisor: ContainerdSupervisor?
    package nonisolated let client: ContainerdClient
    package nonisolated let images: ImageService
    let pump: LogPump
    let metrics = RuntimeMetrics()
    let poller = DescriptorPoller()
    let appArmor: AppArmorLoader
    let volumeTurns = Turnstile(limit: 1)
    let pluginVolumes: PluginVolumes
    let localVolumes: LocalVolumes
    let deviceRegistry: DeviceRegistry
    let recordFiles: ContainerRecordFiles
    let sharedNamespaces: SharedNamespaces
    let runc: RuncState
    private let monitor: ContainerdMonitor
    let programs: ProgramWatch
    /// Kept up by events, so that looking at a container asks nobody.
    var table = ContainerTable()
    var execs = ExecTable()
    var mountLooks: [String: MountLooks] = [:]
    let writeWatch = WriteWatch()
    /// Yields when a removed task has left a volume to ``LeftVolumes``.
    package nonisolated let leftVolumeNews = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
    var writerHolds: [String: WriterHold] = [:]
    var leaseGuards = LeaseGuards()
    /// Stopped containers whose records cannot be read. They are not listed, and their files are kept.
    private(set) var unreadable: Set<String> = []
    var isReleasing = false
    var changingSpecifications: Set<String> = []
    /// A removal left something in containerd.
    var hasLeftovers = false
    /// Until then a running container may have no record here yet, and would be swept away as an orphan.
    private(set) var isAdopted = false
    /// A snapshot was removed since containerd's collector was last called.
    var hasGarbage = false
    var waiterCount = 0
    /// Of a new container without one from its user. ``ContainerMemory`` keeps it current.
    var initialOOMScore: Int = 0
    var logStore: LogStore
    package nonisolated let logArchive: LogArchive
    private var subscribers: [Int: AsyncStream<ContainerEvent>.Continuation] = [:]
    private var nextSubscriber = 0
    private var listener: Task<Void, Never>?
    private var monitoring: [Task<Void, Never>] = []

    /// Events that a slow subscriber may have outstanding.
    private static let eventsMax = 10_000

    package init(configuration: RuntimeConfiguration, logger: Logger) throws(SwarmError) {
        self.configuration = configuration
        self.logger = logger
        pump = configuration.pump ?? LogPump()
        logStore = LogStore(dataDirectory: configuration.dataDirectory, pump: pump, logger: logger)
        logArchive = LogArchive(
            dataDirectory: configuration.dataDirectory, limits: configuration.logArchive, logger: logger)
        appArmor = AppArmorLoader(directory: configuration.runDirectory)
        pluginVolumes = PluginVolumes(directory: configuration.dataDirectory + "/plugin-volumes", logger: logger)
        localVolumes = LocalVolumes(directory: configuration.dataDirectory + "/volumes", logger: logger)
        deviceRegistry = DeviceRegistry(directories: configuration.cdiDirectories, logger: logger)
        recordFiles = ContainerRecordFiles(configuration: configuration, logger: logger)
        sharedNamespaces = SharedNamespaces(directory: configuration.runDirectory + "/shared")
        let supervisor: ContainerdSupervisor? =
            configuration.containerdSocket == nil ? ContainerdSupervisor(configuration, logger: logger) : nil
        self.supervisor = supervisor
        if let socket = configuration.containerdSocket {
            client = try ContainerdClient(
                socket: socket, namespace: Self.ownNamespace(dataDirectory: configuration.dataDirectory))
        } else {
            client = try ContainerdClient(socket: supervisor?.socket ?? "")
        }
        images = ImageService(
            client: client, logger: logger, settings: configuration.registries, root: configuration.imageDirectory)
        runc = RuncState(
            directory: configuration.runDirectory + "/runc/" + client.namespace, notes: recordFiles.privateDirectory)
        monitor = ContainerdMonitor(client: client, supervisor: supervisor, logger: logger)
        programs = try ProgramWatch(configuration: configuration, client: client, logger: logger)
    }

    /// The kernel's cgroup layout, as runc sees it.
    static let usesCgroupV2 = FileManager.default.fileExists(atPath: "/sys/fs/cgroup/cgroup.controllers")

    /// Brings containerd up, listens, and takes over the containers that a former daemon left.
    package func start() async throws(SwarmError) {
        for path in [
            configuration.dataDirectory + "/containers", localVolumes.directory, configuration.runDirectory + "/io",
        ] {
            try Directory.make(path)
        }
        try recordFiles.preparePrivateDirectory()
        try bootIdentity.establish()
        removeTrees()
        logArchive.load()
        let leftovers = LeftoverExec.releasePipes(in: configuration.runDirectory + "/io")
        if let supervisor { try await supervisor.start() }
        if let socket = configuration.containerdSocket { try await checkForeign(socket) }
        listener = Task { await self.listen() }
        monitoring = [Task { await monitor.run() }, Task { await followWrites() }]
        let isComplete = try await adopt()
        logStore.forwarders.recoverBuffers()
        isAdopted = true
        await programs.begin(
            supervisor.map { supervisor in
                ContainerdUpgrade(supervisor: supervisor, client: client, logger: logger) { [weak self] exits in
                    for (id, end) in exits { await self?.ended(id, code: Int(end.exitStatus), seconds: end.exitedAt) }
                }
            })
        monitoring.append(Task { await programs.run() })
        monitoring.append(Task { await LayerRepair(images: images).checkUnsyncedLayers() })
        for exec in leftovers { Task { await exec.remove(using: client) } }
        if isComplete { await sweep() } else { hasLeftovers = true }
    }

    package func isResponsive() async -> Bool { await monitor.isResponsive }

    package func condition(afterTrial: Bool) async -> RuntimeCondition {
        if afterTrial { await programs.review() }
        return await programs.condition
    }

    /// A containerd that is not ours is not started by us: without it nothing works, and the user should know at once.
    private func checkForeign(_ socket: String) async throws(SwarmError) {
        do {
            try await containerd("Version") {
                _ = try await client.version.version(.init(), options: ContainerdClient.quick)
            }
        } catch {
            throw SwarmError(
                .unavailable, "no containerd answers on \(socket) (set by --containerd)",
                cause: error.description)
        }
    }

    /// Containers stay; `everything` removes them and ends containerd.
    package func shutdown(everything: Bool) async {
        if everything { for id in table.identifiers(where: { $0.record != nil }) { await discard(id) } }
        await stampWatchedMounts()
        for looks in mountLooks.values { looks.schedule?.cancel() }
        if configuration.pump == nil { pump.stop(hasSuccessor: false) }
        logStore.forwarders.shutdown(removesBuffers: everything)
        listener?.cancel()
        for task in monitoring { task.cancel() }
        await programs.finish()
        // Running checks are left to finish; the next daemon removes them.
        for id in table.identifiers(where: { $0.health != nil }) { table[id].health.take()?.timer?.cancel() }
        for (_, subscriber) in subscribers { subscriber.finish() }
        for waiter in table.entries.values.flatMap(\.waiters.values) { waiter.continuation.finish() }
        client.shutdown()
        await supervisor?.stop(everything: everything)
        if everything {
            removeControlGroups()
            logArchive.removeDirectory()
            recordFiles.removePrivateDirectory()
        }
    }

    /// runc removes a container's own control group but not the one above it.
    private func removeControlGroups() {
        // Fails, as it must, where somebody else's containers are still in it.
        for parent in controlGroupParents { _ = unsafe rmdir(parent) }
    }

    // MARK: After a restart

    /// Returns whether containerd told the state of every task.
    private func adopt() async throws(SwarmError) -> Bool {
        let records = try readRecords()
        let listed = try await processes(toAdopt: records)
        // Without an answer, every container's state is unknown.
        let running = listed ?? Dictionary(records.map { ($0.id, .init()) }, uniquingKeysWith: { first, _ in first })
        for record in records {
            let id = record.id
            logStore.open(record)
            let state = state(of: record, running[id])
            if record.standalone != nil, state == .created || state == .exited && record.startedAt == nil {
                await adoptAtRest(record, hasTask: listed?[id] != nil || state == .created)
                continue
            }
            table[id].adopt(record, as: state, at: Self.wallTime())
            if state == .exited {
                settle(id, exit: running[id])
            } else {
                if record.isLogged || record.standalone != nil || record.isOneOff {
                    try OutputPipes(in: pipeDirectory(of: id), hasTerminal: record.spec.tty == true)
                        .attach(to: pump, containerID: id, file: logStore[id] ?? .nowhere)
                }
                try openInput(of: record)
                watchHealth(of: id)
            }
        }
        releaseEndedTasks()
        await adoptMounts(of: records)
        return listed?.values.allSatisfy { $0.status != .unknown } ?? false
    }

    /// Containers without a record are left to the sweep.
    private func readRecords() throws(SwarmError) -> [ContainerRecord] {
        var records: [ContainerRecord] = []
        for id in try Directory.names(in: configuration.dataDirectory + "/containers").sorted() {
            do throws(SwarmError) {
                if let record = try recordFiles.read(of: id) { records.append(record) }
            } catch {
                // The agent would miss the task, and its replacement would start on the same volumes.
                guard runc.process(of: id) == nil else { throw error }
                unreadable.insert(id)
                logger.error("ignoring a stopped container; its files are kept", metadata: ["error": "\(error)"])
            }
        }
        return records
    }

    /// Nil if containerd is slow and no exit status is needed from it. Waiting could cost the node its tasks.
    private func processes(
        toAdopt records: [ContainerRecord]
    ) async throws(SwarmError) -> [String: Containerd_Services_Tasks_V1_Process]? {
        if let listed = try? await processes(ContainerdClient.within(Self.adoptionTimeout)) { return listed }
        return records.contains { $0.hadProcess && runc.process(of: $0.id) == nil } ? try await processes() : nil
    }

    /// A standalone container whose start was cut short has no process that is worth anything.
    private func adoptAtRest(_ record: ContainerRecord, hasTask: Bool) async {
        table[record.id].adopt(record, as: .created, at: Self.wallTime())
        if hasTask {
            // Its init waits for a start that will not come.
            await client.killTask(record.id)
            _ = await deleteTask(of: record.id)
        }
        if record.startedAt != nil { settle(record.id, exit: nil) }
    }

    /// A task whose shim takes more than 2 s to answer has the status `unknown`.
    func processes(
        _ options: CallOptions = ContainerdClient.slow
    ) async throws(SwarmError) -> [String: Containerd_Services_Tasks_V1_Process] {
        let list = try await containerd("Tasks.List") { try await client.tasks.list(.init(), options: options).tasks }
        return Dictionary(list.map { ($0.id, $0) }, uniquingKeysWith: { first, _ in first })
    }

    /// An exit needs evidence: containerd reports it, or neither containerd nor the kernel has the process.
    private func state(
        of record: ContainerRecord, _ process: Containerd_Services_Tasks_V1_Process?
    ) -> ContainerEntry.State {
        guard let process else { return runc.state(of: record) ?? .exited }
        switch process.status {
        case .running, .pausing: return .running(pid: Int(process.pid))
        case .paused: return .paused(pid: Int(process.pid))
        case .created: return .created
        case .stopped: return .exited
        default:
            guard record.hadProcess else { return runc.state(of: record) ?? .exited }
            logger.warning(
                "containerd did not report a container's state; keeping the container",
                metadata: ["container.id": "\(record.id)"])
            // If the process is gone, its shim still has the exit status.
            return runc.state(of: record) ?? .running(pid: 0)
        }
    }

    /// Writes down how a container ended while nobody watched.
    private func settle(_ id: String, exit process: Containerd_Services_Tasks_V1_Process?) {
        _ = recordExit(of: id, code: process.map { Int($0.exitStatus) } ?? 137, at: Self.wallTime())
        table[id].foundExited(hasTask: process != nil)
        logStore[id]?.finish()
    }

    /// Returns the event to report now, if any.
    ///
    /// On a full disk the task that is left in containerd keeps the exit code until it can be written, see
    /// ``releaseTask(of:)``: neither the container's end nor swarmd's start fails for it.
    private func recordExit(of id: String, code: Int, at time: Timestamp) -> ContainerEvent? {
        guard table[id].expectsExit, let record = table[id].record else { return nil }
        let group = controlGroup(of: record)
        let kills = code == 137 || table[id].sawOutOfMemory ? group.memoryKills : nil
        if kills ?? 0 > 0, !group.hasReachedMemoryLimit { table[id].exitCause = .nodeOutOfMemory }
        if wasFenced(id, exitCode: code) { table[id].exitCause = .fenced }
        let event = table[id].exited(
            code: code, at: time, wasKilledForMemory: kills ?? 0 > 0 || table[id].exitCause == .nodeOutOfMemory,
            trustsEvents: kills == nil)
        do throws(SwarmError) {
            try saveRecord(of: id)
            table[id].exitSaved()
        } catch {
            logger.warning("failed to save a container's exit status", metadata: ["error": "\(error)"])
        }
        return event
    }

    func saveRecord(of id: String) throws(SwarmError) { try recordFiles.save(table.record(of: id)) }

    /// Changes the record in memory only if the change could be saved.
    func changeRecord(of id: String, _ change: (inout ContainerRecord) -> Void) throws(SwarmError) {
        var record = try table.record(of: id)
        change(&record)
        try recordFiles.save(record)
        table[id].updateRecord { $0 = record }
    }

    // MARK: Events

    package func events() async -> AsyncStream<ContainerEvent> {
        let (stream, continuation) = AsyncStream<ContainerEvent>.makeStream(
            bufferingPolicy: .bufferingNewest(Self.eventsMax))
        let number = nextSubscriber
        nextSubscriber += 1
        subscribers[number] = continuation
        continuation.onTermination = { _ in Task { await self.unsubscribe(number) } }
        return stream
    }

    private func unsubscribe(_ number: Int) { subscribers[number] = nil }

    func broadcast(_ event: ContainerEvent) {
        for (_, subscriber) in subscribers { subscriber.yield(event) }
        guard case .exited(let id, let code, _, _, _) = event else { return }
        for waiter in table[id].waiters.values where waiter.endsAtExit { waiter.resume(with: code) }
    }

    /// Follows containerd's events for as long as the runtime lives; after a loss, states are read again.
    private func listen() async {
        var backoff = Backoff(initial: .milliseconds(50), maximum: .seconds(1))
        var generator = SystemRandomNumberGenerator()
        while !Task.isCancelled {
            do {
                try await withThrowingTaskGroup(of: Void.self) { group in
                    group.addTask { try await self.follow() }
                    group.addTask { try await self.beat() }
                    // The stream's end, or its failure, ends the beat too.
                    try await group.next()
                    group.cancelAll()
                }
            } catch {
                logger.debug("containerd's event stream ended", metadata: ["error": "\(error)"])
            }
            guard !Task.isCancelled else { return }
            try? await Task.sleep(for: backoff.next(using: &generator))
            await resynchronize()
            broadcast(.runtimeRestarted)
        }
    }

    private func observe(_ envelope: Containerd_Services_Events_V1_Envelope) {
        let bytes = [UInt8](envelope.event.value)
        switch envelope.topic {
        case "/tasks/oom":
            guard let event = try? Containerd_Services_Events_V1_TaskOOM(serializedBytes: bytes) else {
                return
            }
            table[event.containerID].ranOutOfMemory()
        case "/tasks/exit":
            guard let event = try? Containerd_Services_Events_V1_TaskExit(serializedBytes: bytes),
                event.id == event.containerID
            else { return }
            ended(event.containerID, code: Int(event.exitStatus), seconds: event.exitedAt)
        default: break
        }
    }

    func ended(_ id: String, code: Int, seconds: Google_Protobuf_Timestamp) {
        guard table[id].expectsExit else { return }
        // Nobody knows when a process ended whose shim is gone.
        let time =
            seconds.seconds > 0
            ? Timestamp(nanoseconds: seconds.seconds * 1_000_000_000 + Int64(seconds.nanos)) : Self.wallTime()
        let event = recordExit(of: id, code: code, at: time)
        stepHealth(of: id, .suspended)
        logStore[id]?.finish()
        endAttachments(of: id)
        if let event { broadcast(exit: event, of: id) }
        releaseEndedTasks()
    }

    /// Finds the exits whose events were lost.
    private func resynchronize() async {
        // Taken first: a container that is made while containerd answers is not in the answer.
        let known = table.identifiers { $0.expectsExit && !$0.isAtRest }
        guard let running = try? await processes() else { return }
        for id in known {
            let process = running[id]
            guard process == nil || process?.status == .stopped, runc.process(of: id) == nil else { continue }
            ended(id, code: process.map { Int($0.exitStatus) } ?? 137, seconds: process?.exitedAt ?? .init())
        }
    }

    /// containerd does not say when a subscription is in force, and replays nothing: an exit in between is
    /// found here.
    private func beat() async throws {
        for pause in [Duration.milliseconds(500), .seconds(2)] {
            try await Task.sleep(for: pause)
            await resynchronize()
            // What a killed daemon had begun, containerd gives up only now.
            await endOrphanedShims()
        }
        var beats = 0
        while true {
            try await Task.sleep(for: Self.slowBeat)
            await resynchronize()
            releaseEndedTasks()
            unmountPluginVolumes()
            await stampWatchedMounts()
            beats += 1
            if hasLeftovers || beats % Self.sweepBeats == 0 {
                // The search for shims reads every process of the machine.
                let includesShims = exchange(&hasLeftovers, with: false) || beats % (10 * Self.sweepBeats) == 0
                await sweep(includesShims: includesShims)
            }
            if hasGarbage {
                hasGarbage = false
                await collectGarbage()
            }
        }
    }

    private static let adoptionTimeout = Duration.seconds(3)
    private static let slowBeat = Duration.seconds(10)
    /// Every so many slow beats, and after a removal that failed, orphans are looked for.
    private static let sweepBeats = 6

    private func follow() async throws {
        let filter = "namespace==\"\(client.namespace)\",topic~=^/tasks/(exit|oom)"
        var options = CallOptions.defaults
        options.waitForReady = true
        try await client.events.subscribe(.with { $0.filters = [filter] }, options: options) { response in
            for try await envelope in response.messages { await self.observe(envelope) }
        }
    }

    // MARK: Looking

    package func containers() async throws(SwarmError) -> [ContainerInfo] {
        table.entries.keys.sorted().compactMap(describe)
    }

    package func inspect(_ containerID: String) async throws(SwarmError) -> ContainerInfo {
        guard let info = describe(containerID) else { throw .noSuchContainer(containerID) }
        return info
    }

    private func describe(_ id: String) -> ContainerInfo? {
        guard var info = table[id].info else { return nil }
        info.execIDs = execs.identifiers(of: id)
        info.isRuntimeAllowed = info.request?.host.runtime == nil || configuration.runtimes.isAllowed(info.runtime)
        info.wasFenced = wasFenced(id, exitCode: info.exitCode)
        describeHealth(&info)
        return info
    }

    package func ensureImage(_ reference: String, registryAuth: String?) async throws(SwarmError) {
        try await images.ensure(reference, registryAuth: registryAuth)
    }
}
