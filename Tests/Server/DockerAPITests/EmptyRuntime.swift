import Ports
import SwarmCore
import SwarmModel

/// A node that runs nothing: it lists and inspects the objects that a test gives it, and nothing else is found.
struct EmptyRuntime {
    var storedContainers: [ContainerInfo] = []
    var storedExecs: [ExecInfo] = []
    var storedImages: [ImageInfo] = []
    var storedVolumes: [VolumeInfo] = []
    let missing = SwarmError(.notFound, "no such object")
}

extension EmptyRuntime: TaskLogs {
    func readLog(
        _ containerID: String, ofTask task: ObjectID, _ options: LogOptions, from position: LogPosition, bytesMax: Int
    ) throws(SwarmError) -> LogPiece { throw missing }
    func waitForLog(_ containerID: String, beyond position: LogPosition) {}
}

extension EmptyRuntime: ContainerRuntime {
    func ensureImage(_ reference: String, registryAuth: String?) throws(SwarmError) { throw missing }
    func create(_ request: ContainerRequest) throws(SwarmError) { throw missing }
    func warnings(about request: ContainerRequest) -> [String] { [] }
    func start(_ containerID: String) throws(SwarmError) -> Int { throw missing }
    func stop(_ containerID: String, signal: String?, gracePeriod: Duration?) throws(SwarmError) { throw missing }
    func kill(_ containerID: String, signal: String) throws(SwarmError) { throw missing }
    func remove(_ containerID: String, force: Bool) throws(SwarmError) { throw missing }
    func remove(_ containerID: String, force: Bool, keepsVolumes: Bool) throws(SwarmError) { throw missing }
    func containers() throws(SwarmError) -> [ContainerInfo] { storedContainers }
    func inspect(_ containerID: String) throws(SwarmError) -> ContainerInfo { throw missing }
    func events() -> AsyncStream<ContainerEvent> { AsyncStream { $0.finish() } }
    func logs(_ containerID: String, _ options: LogOptions) throws(SwarmError) -> AsyncThrowingStream<
        LogLine, any Error
    > { throw missing }
    func exec(_ containerID: String, _ request: ExecRequest) throws(SwarmError) -> String { "new-exec" }
    func startExec(_ execID: String, _ options: ExecStart) throws(SwarmError) -> any ProcessStreams { throw missing }
    func inspectExec(_ execID: String) throws(SwarmError) -> ExecInfo {
        if let exec = storedExecs.first(where: { $0.id == execID }) { return exec }
        throw SwarmError(.notFound, "No such exec instance: \(execID)")
    }
    func resizeExec(_ execID: String, width: Int, height: Int) throws(SwarmError) { throw missing }
    func pause(_ containerID: String) throws(SwarmError) { throw missing }
    func unpause(_ containerID: String) throws(SwarmError) { throw missing }
    func wait(_ containerID: String, for condition: WaitCondition) throws(SwarmError) -> Int { throw missing }
    func processes(_ containerID: String) throws(SwarmError) -> [ProcessInfo] { throw missing }
    func processes(_ containerID: String, listedWith arguments: [String]) throws(SwarmError) -> ProcessRows {
        throw missing
    }
    func statistics(_ containerID: String) throws(SwarmError) -> ContainerStatistics { throw missing }
    func attach(_ containerID: String, input: Bool) throws(SwarmError) -> any ProcessStreams { throw missing }
    func resize(_ containerID: String, width: Int, height: Int) throws(SwarmError) { throw missing }
    func rename(_ containerID: String, to name: String) throws(SwarmError) { throw missing }
    func update(_ containerID: String, _ standalone: StandaloneContainer) throws(SwarmError) { throw missing }
    func changeLimits(_ containerID: String, _ change: LimitChange) throws(SwarmError) -> [String] { throw missing }
    func pathStatus(_ containerID: String, _ path: String) throws(SwarmError) -> PathStatus { throw missing }
    func readArchive(
        _ containerID: String, _ path: String, to deliver: @escaping @Sendable ([UInt8]) async throws -> Void
    ) throws(SwarmError) { throw missing }
    func export(_ containerID: String, to deliver: @escaping @Sendable ([UInt8]) async throws -> Void)
        throws(SwarmError)
    { throw missing }
    func writeArchive(
        _ containerID: String, _ path: String, options: ArchiveOptions,
        _ archive: AsyncThrowingStream<[UInt8], any Error>
    ) throws(SwarmError) { throw missing }
    func commit(_ containerID: String, _ wish: ImageCommit) throws(SwarmError) -> String { throw missing }
    func writtenBytes(_ containerID: String) throws(SwarmError) -> Int64 { throw missing }
    func changes(_ containerID: String) throws(SwarmError) -> [PathChange] { throw missing }
    func setHosts(_ containerID: String, _ hosts: [String]) throws(SwarmError) { throw missing }
}

extension EmptyRuntime: VolumeStore {
    func volumes() throws(SwarmError) -> [VolumeInfo] { storedVolumes }
    func createVolume(_ name: String?, driver: Driver?, labels: [String: String]) throws(SwarmError) -> VolumeInfo {
        throw missing
    }
    func volume(_ name: String) throws(SwarmError) -> VolumeInfo {
        if let volume = storedVolumes.first(where: { $0.name == name }) { return volume }
        throw missing
    }
    func removeVolume(_ name: String, force: Bool) throws(SwarmError) { throw missing }
    func volumeUsers(_ name: String) -> [String] { [] }
    func volumePlugins() -> [String] { [] }
}

extension EmptyRuntime: ImageStore {
    func images() throws(SwarmError) -> [ImageInfo] { storedImages }
    func image(_ reference: String) throws(SwarmError) -> ImageInfo {
        if let image = storedImages.first(where: { $0.repoTags.contains(reference) }) { return image }
        throw missing
    }
    func pull(_ reference: String, registryAuth: String?) -> AsyncThrowingStream<ImageProgress, any Error> {
        AsyncThrowingStream { $0.finish(throwing: missing) }
    }
    func push(_ reference: String, registryAuth: String?) -> AsyncThrowingStream<ImageProgress, any Error> {
        AsyncThrowingStream { $0.finish(throwing: missing) }
    }
    func load(_ archive: AsyncThrowingStream<[UInt8], any Error>) throws(SwarmError) -> [String] { throw missing }
    func importRootFileSystem(_ archive: AsyncThrowingStream<[UInt8], any Error>, reference: String?, changes: [String])
        throws(SwarmError) -> String
    { throw missing }
    func tag(_ reference: String, as target: String) throws(SwarmError) { throw missing }
    func removeImage(_ reference: String, force: Bool) throws(SwarmError) -> [ImageRemoval] { throw missing }
    func prune(all: Bool, where isMeant: @escaping @Sendable (ImageInfo) -> Bool) throws(SwarmError) -> (
        removed: [ImageRemoval], bytes: Int64
    ) { throw missing }
    func history(_ reference: String) throws(SwarmError) -> [ImageHistoryStep] { throw missing }
    func save(_ references: [String], to deliver: @escaping @Sendable ([UInt8]) async throws -> Void) throws(SwarmError)
    { throw missing }
    func distribution(_ name: String, registryAuth: String?, known: String?) throws(SwarmError) -> DistributionInfo {
        throw missing
    }
    func logIn(_ server: String, _ login: RegistryIdentity) throws(SwarmError) { throw missing }
    func search(_ term: String, limit: Int, registryAuth: String?) throws(SwarmError) -> [ImageFinding] {
        throw missing
    }
}
