package import SwarmCore
package import SwarmModel

/// The seams between the node machine and the world.

/// What tasks of this node wrote, piece by piece.
package protocol TaskLogs: Sendable {
    /// Reads on in the log of a task's container from where somebody has come to; does not wait.
    /// - Parameter bytesMax: how much text is returned at most; a single line may be longer.
    /// - Throws: `.notFound` when the container is not there or another task's; `.unimplemented` when its log cannot
    ///   be read.
    func readLog(
        _ containerID: String, ofTask task: ObjectID, _ options: LogOptions, from position: LogPosition, bytesMax: Int
    ) async throws(SwarmError) -> LogPiece
    /// Returns when there may be more than there was at the position, or the caller is cancelled.
    func waitForLog(_ containerID: String, beyond position: LogPosition) async
}

/// Runs containers. Implemented on containerd by `ContainerdRuntime`.
///
/// What an agent does may be repeated: creating what exists, stopping what has stopped and removing what is gone
/// succeed.
package protocol ContainerRuntime: TaskLogs, DeviceSource {
    /// Makes the image present on this node; a digest-pinned image that is present costs one look-up.
    /// - Throws: `.notFound("No such image: x:latest")`, `.unauthenticated`, `.resourceExhausted`, `.unavailable`.
    func ensureImage(_ reference: String, registryAuth: String?) async throws(SwarmError)
    /// Creates the container's file system, specification and record; nothing runs yet.
    func create(_ request: ContainerRequest) async throws(SwarmError)
    /// What this node's kernel cannot do of it, in Docker's words: it is created without.
    func warnings(about request: ContainerRequest) async -> [String]
    /// Starts the container's process.
    /// - Returns: its process id on the host.
    func start(_ containerID: String) async throws(SwarmError) -> Int
    /// Sends the signal, waits for the grace period, then kills; returns once the process is gone.
    /// - Parameter signal: nil is its own stop signal.
    func stop(_ containerID: String, signal: String?, gracePeriod: Duration?) async throws(SwarmError)
    func kill(_ containerID: String, signal: String) async throws(SwarmError)
    /// Removes record, file system, anonymous volumes and logs; kills first when `force`. The volumes that a service's
    /// task has written to stay.
    func remove(_ containerID: String, force: Bool) async throws(SwarmError)
    /// As above; `keepsVolumes` leaves its anonymous volumes to whoever wants them.
    func remove(_ containerID: String, force: Bool, keepsVolumes: Bool) async throws(SwarmError)
    /// What is there now, running or not, for re-adoption after a restart.
    func containers() async throws(SwarmError) -> [ContainerInfo]
    func inspect(_ containerID: String) async throws(SwarmError) -> ContainerInfo
    /// State changes from now on: start, exit, health, OOM. One stream for each call; it ends with the
    /// runtime.
    func events() async -> AsyncStream<ContainerEvent>

    /// Log lines of a container, running or ended, oldest first; `follow` continues until the container ends.
    func logs(_ containerID: String, _ options: LogOptions) async throws(SwarmError)
        -> AsyncThrowingStream<LogLine, any Error>
    func exec(_ containerID: String, _ request: ExecRequest) async throws(SwarmError) -> String
    /// Starts a created exec; output frames come from the stream, input goes through the handle.
    /// - Throws: `.conflict` when it was started before; a start failure's text is runc's.
    func startExec(_ execID: String, _ options: ExecStart) async throws(SwarmError) -> any ProcessStreams
    func inspectExec(_ execID: String) async throws(SwarmError) -> ExecInfo
    func resizeExec(_ execID: String, width: Int, height: Int) async throws(SwarmError)
    /// Freezes every process of the container.
    func pause(_ containerID: String) async throws(SwarmError)
    func unpause(_ containerID: String) async throws(SwarmError)
    /// Returns the exit code once the condition holds.
    func wait(_ containerID: String, for condition: WaitCondition) async throws(SwarmError) -> Int
    func processes(_ containerID: String) async throws(SwarmError) -> [ProcessInfo]
    /// The same in the columns that arguments of `ps` ask for.
    func processes(_ containerID: String, listedWith arguments: [String]) async throws(SwarmError) -> ProcessRows
    func statistics(_ containerID: String) async throws(SwarmError) -> ContainerStatistics

    // MARK: Containers that are no tasks

    /// Output from now on, whether it runs already or is started later, and its standard input if it has one and
    /// `input` asks for it. The container waits for a slow reader, as it would for a terminal.
    func attach(_ containerID: String, input: Bool) async throws(SwarmError) -> any ProcessStreams
    /// Sets the size of the container's terminal.
    func resize(_ containerID: String, width: Int, height: Int) async throws(SwarmError)
    func rename(_ containerID: String, to name: String) async throws(SwarmError)
    /// Replaces what is kept of a standalone container's wishes, but for its share of the machine, which
    /// ``changeLimits(_:_:)`` keeps.
    func update(_ containerID: String, _ standalone: StandaloneContainer) async throws(SwarmError)
    /// Gives any container other limits, for now and for its later starts.
    /// - Returns: what this node's kernel cannot do of it, in Docker's words: that is left out.
    /// - Throws: `.conflict` for what does not go with the limits that it has.
    func changeLimits(_ containerID: String, _ change: LimitChange) async throws(SwarmError) -> [String]
    /// What is at a path of the container's file system, links not followed in its last place.
    /// - Throws: `.notFound` in Docker's words.
    func pathStatus(_ containerID: String, _ path: String) async throws(SwarmError) -> PathStatus
    /// Hands on a tar archive of what is at a path, under its own name; the container may run or not.
    func readArchive(
        _ containerID: String, _ path: String, to deliver: @escaping @Sendable ([UInt8]) async throws -> Void
    ) async throws(SwarmError)
    /// Hands on a tar archive of its whole file system, without its volumes and whatever else is mounted on it.
    func export(
        _ containerID: String, to deliver: @escaping @Sendable ([UInt8]) async throws -> Void
    ) async throws(SwarmError)
    /// Puts a tar archive's files into a directory of the container.
    func writeArchive(
        _ containerID: String, _ path: String, options: ArchiveOptions,
        _ archive: AsyncThrowingStream<[UInt8], any Error>
    ) async throws(SwarmError)
    /// Makes an image of the container's file system, without its volumes.
    /// - Returns: the image's id.
    func commit(_ containerID: String, _ wish: ImageCommit) async throws(SwarmError) -> String
    /// How much the container has written to its file system.
    func writtenBytes(_ containerID: String) async throws(SwarmError) -> Int64
    /// What differs from its image, by path; without its volumes.
    func changes(_ containerID: String) async throws(SwarmError) -> [PathChange]
    /// Writes /etc/hosts anew: `address name` pairs beyond the defaults. For before a start and while it runs.
    func setHosts(_ containerID: String, _ hosts: [String]) async throws(SwarmError)
}

extension ContainerRuntime {
    package func stop(_ containerID: String, gracePeriod: Duration?) async throws(SwarmError) {
        try await stop(containerID, signal: nil, gracePeriod: gracePeriod)
    }
}

/// Keeps named volumes on this node.
package protocol VolumeStore: Sendable {
    func volumes() async throws(SwarmError) -> [VolumeInfo]
    func createVolume(_ name: String?, driver: Driver?, labels: [String: String]) async throws(SwarmError)
        -> VolumeInfo
    func volume(_ name: String) async throws(SwarmError) -> VolumeInfo
    /// - Throws: `.conflict` while a container has it.
    func removeVolume(_ name: String, force: Bool) async throws(SwarmError)
    /// Identifiers of the containers that have the volume.
    func volumeUsers(_ name: String) async -> [String]
    /// The names of this node's volume plugins.
    func volumePlugins() async -> [String]
}

/// All that the runtime needs to know to create a task's container; everything in it is resolved and
/// validated.
package struct ContainerRequest: Sendable, Equatable {
    /// 64 hexadecimal digits.
    package var id: String
    /// `web.1.<task id>`.
    package var name: String
    package var image: String
    package var spec: ContainerSpec
    package var limits: ResourceLimit?
    package var reservations: Resources?
    /// Docker's `com.docker.swarm.*` labels merged with the spec's.
    package var labels: [String: String]
    package var network: NetworkMode
    /// What the container finds in /etc/hosts beyond the defaults, as `address name` pairs.
    package var hosts: [String] = []
    /// The full text of /etc/resolv.conf; nil keeps the host's.
    package var resolvConf: String?
    /// The container whose /etc/resolv.conf a task's container has in place of ``resolvConf``, with later changes.
    package var resolverOwner: String?
    /// Contents of secrets and configs by path in the container.
    package var files: [ContainerFile] = []
    /// `NAME=VALUE` for the container's processes alone: no inspection shows these.
    package var secretVariables: [String] = []
    /// Mounts an empty ``ServiceIdentity/directory``, which the daemon fills before the start.
    package var hasIdentity: Bool = false
    /// `json-file` when empty.
    package var logDriver = ""
    package var logOptions: [String: String] = [:]
    /// Nil for a task's container. With it, the process is made when the container is started, which may be often.
    package var standalone: StandaloneContainer?
    /// Of a task's container: its `container.*` options, and what `docker update` has set beyond ``limits``.
    package var taskHost: HostSettings?
    /// What an existing volume must satisfy to be mounted; nil if any may be.
    package var volumeRule: VolumeRule?
    package var imageRule: ImageRule?
    /// The stack of a task's service, which decides who may read its log after both are removed.
    package var stack: String?
    /// The names of a task's service and node in the swarm, for its log.
    package var serviceName: String?
    package var nodeName: String?
    package var healthProbe: HealthProbe?
    /// The ports on which a task is expected to listen. Empty for a worker, and nil if the swarm does not know.
    package var expectedPorts: [TaskPort]?
    /// The unnamed volumes that the task's slot has, by their normalized paths in the container.
    package var slotVolumes: [String: SlotVolume] = [:]
    /// A job's unnamed volumes end with its task.
    package var isJob: Bool = false

    /// A volume that the container gets in place of a new unnamed one.
    package struct SlotVolume: Sendable, Equatable {
        package var name: String
        /// Why the node does not have it. That fails only a container that would get the volume.
        package var refusal: SwarmError?

        package init(name: String) { self.name = name }
    }

    package enum NetworkMode: Sendable, Equatable { case namespace(path: String), host, none }

    package init(
        id: String, name: String, image: String, spec: ContainerSpec, limits: ResourceLimit? = nil,
        reservations: Resources? = nil, labels: [String: String] = [:], network: NetworkMode = .none
    ) {
        (self.id, self.name, self.image, self.spec, self.limits) = (id, name, image, spec, limits)
        (self.reservations, self.labels, self.network) = (reservations, labels, network)
    }
}

/// A secret's or config's file in a container.
package struct ContainerFile: Sendable, Equatable {
    package var path: String
    package var data: [UInt8]
    package var uid: UInt32
    package var gid: UInt32
    package var mode: UInt32
    /// Secrets live on a tmpfs and never reach the disk.
    package var isSecret: Bool
    /// Whether the data is a tar archive to unpack. See ``SwarmModel/Driver/archive``.
    package var isArchive: Bool = false

    package init(path: String, data: [UInt8], uid: UInt32, gid: UInt32, mode: UInt32, isSecret: Bool) {
        (self.path, self.data, self.uid, self.gid, self.mode, self.isSecret) = (
            path, data, uid, gid, mode, isSecret
        )
    }
}

package enum ContainerState: String, Sendable, Equatable { case created, running, paused, exited }

package enum HealthStatus: String, Sendable, Equatable { case none, starting, healthy, unhealthy }

/// One health check that was made.
package struct HealthCheck: Sendable, Equatable {
    package var start: Timestamp
    package var end: Timestamp
    /// -1 when the check could not be run or took too long.
    package var exitCode: Int
    /// At most 4 KiB.
    package var output: String

    package init(start: Timestamp, end: Timestamp, exitCode: Int, output: String) {
        (self.start, self.end, self.exitCode, self.output) = (start, end, exitCode, output)
    }
}

/// A container as the runtime knows it.
package struct ContainerInfo: Sendable {
    package var id: String
    package var name: String
    package var image: String
    package var imageID: String
    package var labels: [String: String]
    package var state: ContainerState
    package var health: HealthStatus = .none
    package var failingStreak = 0
    /// The last few health checks, oldest first.
    package var healthChecks: [HealthCheck] = []
    package var pid: Int?
    package var exitCode: Int?
    package var oomKilled = false
    /// It was killed because its lease ended.
    package var wasFenced = false
    package var createdAt: Timestamp
    package var startedAt: Timestamp?
    package var finishedAt: Timestamp?
    /// What it was made from; nil for a container whose record was lost.
    package var request: ContainerRequest?
    /// The name of the runtime that it was created with.
    package var runtime: String = NodeRuntimes.runc
    /// False if it chose a runtime that is neither the node's default nor allowed there.
    package var isRuntimeAllowed: Bool = true
    /// The command line as merged with the image's.
    package var arguments: [String] = []
    package var environment: [String] = []
    /// As asked for, or as the image has it; empty where neither says anything.
    package var workingDirectory = ""
    /// `80/tcp`: what its image exposes.
    package var imagePorts: [String] = []
    package var mounts: [ContainerMount] = []
    /// What the node has seen at the mounts of a task's container.
    package var mountFindings: [MountFinding] = []
    /// Execs that run or wait to be started.
    package var execIDs: [String] = []
    /// Empty on a host without AppArmor.
    package var appArmorProfile = ""

    package init(
        id: String, name: String, image: String, imageID: String, labels: [String: String],
        state: ContainerState,
        createdAt: Timestamp
    ) {
        (self.id, self.name, self.image, self.imageID) = (id, name, image, imageID)
        (self.labels, self.state, self.createdAt) = (labels, state, createdAt)
    }
}

/// One mount of a container, as `docker inspect` shows it.
package struct ContainerMount: Sendable, Equatable, Codable {
    /// `bind`, `volume` or `tmpfs`.
    package var type: String
    /// The volume's name; empty for the other types.
    package var name: String
    package var source: String
    /// What is mounted if that is not `source`: a subpath of a volume, or our equivalent of one of Docker's paths.
    package var part: String?
    /// The plugin that provides the volume; nil for a local one.
    package var driver: String?
    package var destination: String
    package var isWritable: Bool
    package var propagation: String

    package init(
        type: String, name: String = "", source: String, destination: String, isWritable: Bool,
        propagation: String = ""
    ) {
        (self.type, self.name, self.source, self.destination) = (type, name, source, destination)
        (self.isWritable, self.propagation) = (isWritable, propagation)
    }
}

/// A change in a container's life.
package enum ContainerEvent: Sendable, Equatable {
    case started(containerID: String, pid: Int)
    /// `cause` is set if a shortage of the node has ended it.
    case exited(containerID: String, exitCode: Int, oomKilled: Bool, at: Timestamp, cause: StatusReason? = nil)
    /// A signal was sent to its process, by its number.
    case signalled(containerID: String, signal: Int)
    /// A further process in it has ended.
    case execEnded(containerID: String, execID: String, exitCode: Int)
    /// `.starting` comes before the container's start and says that there is a check at all.
    case health(containerID: String, HealthStatus, output: String)
    /// Nil says that a check has passed again.
    case failedChecks(containerID: String, FailedChecks?)
    /// ``ContainerInfo/mountFindings`` have changed. The last change comes before the exit.
    case mounts(containerID: String, [MountFinding])
    /// The runtime itself was lost and is back: every state must be read again with `containers()`.
    case runtimeRestarted
}

package struct LogOptions: Sendable, Equatable {
    package var stdout = true
    package var stderr = true
    package var follow = false
    package var since: Timestamp?
    package var until: Timestamp?
    /// The last so many lines; nil means all.
    package var tail: Int?
    /// Applies to ``TaskLogs`` only. With it, `tail` counts matches.
    package var search: LogSearch?
    /// Applies to ``TaskLogs`` only. The log is read as if it ended here.
    package var end: LogPosition?

    package init() {}
}

/// How far somebody has read in a container's log; means the same after the log's rotation and the daemon's restart.
package struct LogPosition: Sendable, Hashable {
    /// The time of its file's first record, in nanoseconds since 1970; 0 for the oldest file there is.
    package var file: Int64
    /// Bytes from the beginning of the file.
    package var offset: Int

    package init(file: Int64, offset: Int) { (self.file, self.offset) = (file, offset) }

    package static let beginning = LogPosition(file: 0, offset: 0)
}

/// Some lines of a log, and where to go on.
package struct LogPiece: Sendable, Equatable {
    package var lines: [LogLine]
    package var position: LogPosition
    /// Nothing more will ever come.
    package var isOver: Bool
    /// There is more at hand than fitted.
    package var hasMore: Bool
    /// Lines were thrown away by the log's rotation before they were read.
    package var hasGap: Bool
    /// A search for the last matches is still moving backwards. Continue from `position` with this tail.
    package var tailLeft: Int?
    /// Where the log ended when this piece was read, if the piece does not reach that far.
    package var end: LogPosition?

    package init(
        lines: [LogLine] = [], position: LogPosition, isOver: Bool = false, hasMore: Bool = false, hasGap: Bool = false
    ) {
        (self.lines, self.position) = (lines, position)
        (self.isOver, self.hasMore, self.hasGap) = (isOver, hasMore, hasGap)
    }
}

package struct LogLine: Sendable, Equatable {
    package enum Stream: UInt8, Sendable { case stdin = 0, stdout = 1, stderr = 2, system = 3 }
    /// What a line costs its reader beyond its text.
    package static let overheadBytes = 32

    package var time: Timestamp
    package var stream: Stream
    /// Without its newline; `isPartial` when the line was longer than one record.
    package var text: [UInt8]
    package var isPartial: Bool
    /// The next line is at hand: both can go out in one write.
    package var isFollowedAtOnce = false

    package init(time: Timestamp, stream: Stream, text: [UInt8], isPartial: Bool = false) {
        (self.time, self.stream, self.text, self.isPartial) = (time, stream, text, isPartial)
    }
}

package struct ExecRequest: Sendable, Equatable {
    package var command: [String]
    package var environment: [String] = []
    package var user: String?
    package var workingDirectory: String?
    package var tty = false
    package var attachStdin = false
    package var attachStdout = true
    package var attachStderr = true
    package var privileged = false
    package var consoleSize: ConsoleSize?
    /// The keys by which a client leaves its terminal; none are Docker's own.
    package var detachKeys: [UInt8] = []

    package init(command: [String]) { self.command = command }

    /// An estimate of its memory.
    package var byteCount: Int {
        (command + environment + [user ?? "", workingDirectory ?? ""]).reduce(detachKeys.count) {
            $0 + $1.utf8.count + MemoryLayout<String>.size
        }
    }
}

/// How a created exec is started.
package struct ExecStart: Sendable, Equatable {
    /// Nobody takes its output or gives it input.
    package var isDetached = false
    package var consoleSize: ConsoleSize?

    package init(isDetached: Bool = false, consoleSize: ConsoleSize? = nil) {
        (self.isDetached, self.consoleSize) = (isDetached, consoleSize)
    }
}

/// A terminal's size in characters.
package struct ConsoleSize: Sendable, Equatable {
    package var height: Int
    package var width: Int

    package init(height: Int, width: Int) { (self.height, self.width) = (height, width) }
}

package struct ExecInfo: Sendable, Equatable {
    package var id: String
    package var containerID: String
    package var request: ExecRequest
    package var isRunning: Bool
    package var exitCode: Int?
    package var pid: Int?

    package init(id: String, containerID: String, request: ExecRequest, isRunning: Bool) {
        (self.id, self.containerID, self.request, self.isRunning) = (id, containerID, request, isRunning)
    }
}

/// The three streams of an attached process.
package protocol ProcessStreams: Sendable {
    /// Output as it comes, read only as fast as it is taken; ends when the process and its children have closed
    /// their ends.
    var output: AsyncThrowingStream<(LogLine.Stream, [UInt8]), any Error> { get }
    func write(_ bytes: [UInt8]) async throws
    func closeInput() async
    /// The exit code, once the process has ended and its output has been taken.
    func wait() async throws(SwarmError) -> Int
    /// Nobody is interested any more: input ends, output is thrown away, the process goes on. To be called in any
    /// case when the streams are no longer used.
    func detach()
}

package struct VolumeInfo: Sendable, Equatable {
    package var name: String
    package var driver: String
    package var mountpoint: String
    package var createdAt: Timestamp
    package var labels: [String: String]
    package var options: [String: String]
    /// `global` if all nodes see the same volume.
    package var scope = "local"
    /// An unnamed volume that a task's slot has, or may still get.
    package var belongsToSlot: Bool = false

    package init(
        name: String, driver: String, mountpoint: String, createdAt: Timestamp, labels: [String: String],
        options: [String: String]
    ) {
        (self.name, self.driver, self.mountpoint) = (name, driver, mountpoint)
        (self.createdAt, self.labels, self.options) = (createdAt, labels, options)
    }
}
