import BuildPlanning
import EngineHTTP
import GRPCCore
import ImageBuilding
import SwarmCore

/// Joins the calls of one build, which a client makes at the same time and so in any order.
///
/// `Solve` lasts as long as the build. `Status` takes its progress. On the bridge, the client says what to build, and
/// then returns.
actor ClientBuild {
    enum Call: Hashable { case solve, status, frontend, `return` }

    /// For the build's wait and the build. A client also keeps an idle bridge open for that long.
    private static let waitMax: Duration = .seconds(2 * Builder.maximumHours * 3600)

    /// What a build costs without its messages.
    private static let ownBytes = 8 << 10

    private let claim: MemoryClaim
    private var heldBytes = ownBytes
    private(set) var bases: BaseImages?
    /// A name of the finished image.
    private var image: String?
    private var seen: Set<Call> = []
    private var frontend: WireFrontendCall?
    private var failure: String?
    private var watcher: RPCWriter<WireStatus>?
    private var vertices = ProgressVertices(seed: (0..<24).map { _ in .random(in: .min ... .max) })
    private let returned = AsyncStream<Void>.makeStream()
    private let watched = AsyncStream<Void>.makeStream()
    private let ended = AsyncStream<Void>.makeStream()

    init(within memory: CallerMemory) throws(SwarmError) {
        claim = memory.makeClaim()
        try claim.resize(to: Self.ownBytes)
    }

    /// Charges a message to the caller until the build has ended.
    func hold(_ bytes: Int) throws(SwarmError) {
        try claim.resize(to: heldBytes + bytes)
        heldBytes += bytes
    }

    func begin(_ call: Call) throws(SwarmError) {
        guard seen.insert(call).inserted else {
            throw SolveTranslation.refusal("a second \(call) call for one build", "Build from a Dockerfile")
        }
    }

    func keep(_ call: WireFrontendCall) throws(SwarmError) {
        try SolveTranslation.check(call)
        try begin(.frontend)
        try hold(call.heldBytes)
        frontend = call
    }

    func finishBridge(_ result: WireReturn) throws(SwarmError) {
        try begin(.return)
        failure = result.hasFailure ? ControlServer.shortened(result.failure.message) : nil
        returned.continuation.finish()
    }

    /// Nil if the client only asked for the capabilities.
    func frontendCall() async throws -> WireFrontendCall? {
        try await Self.wait(for: returned.stream, "say what to build")
        if let failure { throw SwarmError(.unknown, failure) }
        return frontend.take()
    }

    /// Returns when the build has ended.
    func watch(_ writer: RPCWriter<WireStatus>) async throws {
        try begin(.status)
        watcher = writer
        watched.continuation.finish()
        defer { watcher = nil }
        try await Self.wait(for: ended.stream, "start the build")
    }

    /// For a build that starts from this one.
    func awaitImage() async throws(SwarmError) -> String {
        try? await Self.wait(for: ended.stream, "start a build that this one needs")
        guard let image else {
            throw SwarmError(.failedPrecondition, "cannot build: a build that this one needs has not succeeded")
        }
        return image
    }

    func start(with bases: BaseImages?) { self.bases = bases }

    func awaitWatcher() async throws { try await Self.wait(for: watched.stream, "ask for the build's progress") }

    /// Waits while the client does not read.
    func report(_ progress: BuildProgress, at time: Timestamp) async throws {
        let status: WireStatus = vertices.status(of: progress, at: time)
        if status != WireStatus() { try await watcher?.write(status) }
    }

    func end(image: String?, failure: String?, at time: Timestamp) async {
        let status: WireStatus = vertices.end(failure: failure, at: time)
        if status != WireStatus() { try? await watcher?.write(status) }
        (frontend, self.image) = (nil, image)
        heldBytes = Self.ownBytes + (bases?.heldBytes ?? 0)
        try? claim.resize(to: heldBytes)
        ended.continuation.finish()
    }

    private static func wait(for event: AsyncStream<Void>, _ action: String) async throws {
        try await firstToEnd(
            { for await _ in event {} },
            {
                try await Task.sleep(for: waitMax)
                throw SwarmError(
                    .deadlineExceeded, "cannot build: the client did not \(action) in \(2 * Builder.maximumHours) hours"
                )
            })
        try Task.checkCancellation()
    }
}
