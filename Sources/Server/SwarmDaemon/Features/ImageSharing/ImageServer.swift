import ContainerdRuntime
import CoreMetrics
import Execution
import SwarmCore
import Telemetry

/// Sends parts of this node's images to nodes that are entitled to them.
actor ImageServer {
    /// Throws unless the node is entitled to the image.
    typealias Authorize = @Sendable (_ node: String, ImageKey) async throws(SwarmError) -> Void

    private struct Grant: Hashable {
        var node: String
        var image: ImageKey
        var target: String
    }

    private struct Check {
        var expires: Instant
        /// The sizes of the image's blobs.
        var blobs: Task<Result<[String: Int64], SwarmError>, Never>
    }

    /// A transfer ends at most this long after the reader's last task with the image.
    private static let grantLifetime: Duration = .seconds(10)
    private static let maximumGrants: Int = 1024
    private static let sent: Counter = Counter(
        "swarmd_image_sent_bytes_total", help: "Bytes of images that were sent to other nodes.")

    private let store: any ImageBlobs
    private let clock: any NodeClock
    private let authorize: Authorize
    private var checks: [Grant: Check] = [:]
    private var readers: ReaderLimit = ReaderLimit()

    init(store: any ImageBlobs, clock: any NodeClock, authorize: @escaping Authorize) {
        (self.store, self.clock, self.authorize) = (store, clock, authorize)
    }

    /// Returns no bytes if too many other nodes are reading.
    func read(_ request: BlobRead, for node: String) async throws(SwarmError) -> [UInt8] {
        let grant: Grant = Grant(node: node, image: try ImageCalls.key(request.image), target: request.target)
        guard let size = try await blobs(of: grant)[request.blob] else {
            throw SwarmError(.permissionDenied, "the requested blob is not a part of \(grant.image)")
        }
        guard (1...TransferWindow.maximumBytes).contains(request.count), request.offset >= 0,
            request.offset <= size - Int64(request.count)
        else { throw SwarmError(.invalidArgument, "the requested range of \(request.blob) is invalid") }
        guard readers.admits(node, at: clock.now()) else { return [] }
        let bytes: [UInt8] = try await store.read(request.blob, offset: request.offset, count: request.count)
        Self.sent.increment(by: bytes.count)
        return bytes
    }

    private func blobs(of grant: Grant) async throws(SwarmError) -> [String: Int64] {
        let now: Instant = clock.now()
        if let check = checks[grant], now < check.expires { return try await check.blobs.value.get() }
        checks = checks.filter { now < $0.value.expires }
        guard checks.count < Self.maximumGrants else {
            throw SwarmError(.resourceExhausted, "too many image transfers are in progress")
        }
        let blobs: Task<Result<[String: Int64], SwarmError>, Never> = Task {
            do throws(SwarmError) {
                try await authorize(grant.node, grant.image)
                guard let blobs = try await store.blobs(of: grant.image, target: grant.target) else {
                    throw SwarmError(.notFound, "the node no longer has \(grant.image)")
                }
                return .success(blobs)
            } catch {
                checks[grant] = nil
                return .failure(error)
            }
        }
        checks[grant] = Check(expires: now + Self.grantLifetime, blobs: blobs)
        return try await blobs.value.get()
    }
}

/// The part of ``SharedImageStore`` that the server reads.
protocol ImageBlobs: Sendable {
    func blobs(of key: ImageKey, target: String) async throws(SwarmError) -> [String: Int64]?
    func read(_ blob: String, offset: Int64, count: Int) async throws(SwarmError) -> [UInt8]
}

extension SharedImageStore: ImageBlobs {}
