import Execution
import Glibc
import Logging
import Ports
import RegistryClient
import SwarmCore
import SwarmModel
import Synchronization
import Testing

@testable import ContainerdRuntime

/// Several managers that all serve the images of one store, and can each fail in one way.
private final class Holders: ImagePeers {
    enum Fault: Equatable {
        case corrupt(blob: String)
        case down
        case busy(reads: Int)
    }

    let faults = Mutex<[String: Fault]>([:])
    let reads = Mutex<[BlobRead]>([])
    private let store: SharedImageStore

    init(_ images: ImageService) { store = SharedImageStore(images) }

    func locate(_ key: ImageKey, thorough: Bool) async throws(SwarmError) -> ImageLocation? {
        var survey = ImageSurvey()
        let inventory = try await store.inventory(for: key)
        for name in ["a", "b", "c"] {
            survey.add(ImageHolder(nodeID: name, hostname: name, isManager: true), inventory)
        }
        return survey.locate(key, architecture: SharedImageStore.architecture)
    }

    func read(_ request: BlobRead, viaManager: Bool) async throws(SwarmError) -> [UInt8] {
        reads.withLock { $0.append(request) }
        var bytes = try await store.read(request.blob, offset: request.offset, count: request.count)
        switch faults.withLock({ $0[request.holder] }) {
        case .corrupt(request.blob): bytes[0] ^= 1
        case .down: throw SwarmError(.unavailable, "connection refused")
        case .busy(let count) where count > 0 && request.offset == 0:
            faults.withLock { $0[request.holder] = .busy(reads: count - 1) }
            return []
        default: break
        }
        return bytes
    }

    func objections(to removal: ImageRemovalQuery) -> [String: String] { [:] }
    func uses(of query: ImageUseQuery) -> [String: ImageUse]? { [:] }
}

@Suite(.serialized, .enabled(if: getuid() == 0, "needs root"), .timeLimit(.minutes(3))) struct PeerFetchTests {
    /// Nothing listens there, so a query of the registry fails at once.
    private static let repository = "127.0.0.1:1/app"
    private let tag = Self.repository + ":1"

    private func withService(_ body: (ImageService) async throws -> Void) async throws {
        try await withContainerd { supervisor, _ in
            let client = try ContainerdClient(socket: supervisor.socket)
            defer { client.shutdown() }
            var settings = RegistrySettings()
            settings.prefersOfflineImages = true
            try await body(ImageService(client: client, logger: Logger(label: "test"), settings: settings))
        }
    }

    private func withNodes(_ body: (ImageService, Holders, ImageService) async throws -> Void) async throws {
        try await withService { sender in
            try await withService { receiver in
                let holders = Holders(sender)
                await SharedImageStore(receiver).connect(to: holders)
                try await body(sender, holders, receiver)
            }
        }
    }

    /// All images have the same layer.
    private func add(to service: ImageService, _ changes: String...) async throws -> ResolvedImage {
        _ = try await service.importRootFileSystem(
            RootFileSystemArchive.stream(try RootFileSystemArchive.busybox()), reference: tag, changes: changes)
        return try await service.resolve(tag)
    }

    @Test func `a corrupt layer is rejected, and fetched once any node has a good one`() async throws {
        try await withNodes { sender, holders, receiver in
            let image = try await add(to: sender)
            let (pinned, layer) = ("\(tag)@\(image.targetDigest)", image.diffIDs[0])
            holders.faults.withLock { $0 = ["a": .corrupt(blob: layer), "b": .down, "c": .corrupt(blob: layer)] }
            let error = await #expect(throws: SwarmError.self) { try await receiver.ensure(pinned, registryAuth: nil) }
            let reasons = "(a: its copy is corrupt; b: connection refused; c: its copy is corrupt)"
            #expect(error?.message.contains(reasons) == true, "\(String(describing: error))")
            #expect(try await receiver.list().isEmpty)

            holders.faults.withLock { $0["c"] = .busy(reads: 1) }
            try await receiver.ensure(pinned, registryAuth: nil)
            #expect(try await receiver.resolve(pinned).id == image.id)
        }
    }

    @Test func `a corrupt manifest is rejected`() async throws {
        try await withNodes { sender, holders, receiver in
            let fault = Holders.Fault.corrupt(blob: try await add(to: sender).targetDigest)
            holders.faults.withLock { $0 = ["a": fault, "b": fault, "c": fault] }
            let error = await #expect(throws: SwarmError.self) { try await receiver.ensure(tag, registryAuth: nil) }
            #expect(error?.message.contains("a: its copy is corrupt") == true)
            #expect(try await receiver.list().isEmpty)
        }
    }

    @Test func `a layer travels once, for concurrent tasks and for a moved tag`() async throws {
        try await withNodes { sender, holders, receiver in
            let first = try await add(to: sender, "ENV VERSION=1")
            try await withThrowingTaskGroup(of: Void.self) { group in
                for _ in 0..<5 { group.addTask { try await receiver.ensure(tag, registryAuth: nil) } }
                try await group.waitForAll()
            }
            let second = try await add(to: sender, "ENV VERSION=2")
            try await receiver.ensure(tag, registryAuth: nil)
            #expect(try await receiver.resolve(tag).id == second.id)
            let layerReads = holders.reads.withLock { $0.filter { $0.blob == first.diffIDs[0] } }
            #expect(try layerReads.map(\.count).reduce(0, +) == RootFileSystemArchive.busybox().count)
            // The collector may remove the copy that lost its tag.
            #expect(try await receiver.resolve(first.id).origin.isPeer)
        }
    }

    @Test func `a node keeps its own image of a tag`() async throws {
        try await withNodes { sender, holders, receiver in
            let own = try await add(to: receiver, "ENV VERSION=own")
            _ = try await add(to: sender, "ENV VERSION=other")
            try await receiver.ensure(tag, registryAuth: nil)
            #expect(try await receiver.resolve(tag).id == own.id)
            #expect(holders.reads.withLock { $0.isEmpty })
        }
    }

    @Test func `the digest of a built image outlives the tag that it was loaded with`() async throws {
        try await withNodes { sender, _, receiver in
            let first = try await add(to: sender, "LABEL com.swarmd.built=true")
            let digest = first.targetDigest
            _ = try await add(to: sender, "ENV VERSION=2")
            try await receiver.ensure("\(tag)@\(digest)", registryAuth: nil)
            #expect(try await receiver.resolve("\(tag)@\(digest)").id == first.id)
        }
    }

    @Test func `a digest that a lookup has given out outlives its tag`() async throws {
        try await withNodes { sender, _, receiver in
            let (tags, reference) = (LocalTags(sender), try #require(ImageReference(tag)))
            let first = try await add(to: sender, "ENV VERSION=1")
            var state = try #require(try await tags.report(on: reference, digests: []).state)
            state.registryDigest = TagState.absent
            try await tags.update(state, of: reference)
            try await tags.keep(first.targetDigest, of: reference)
            #expect(try await tags.report(on: reference, digests: []).state == state)
            #expect(try await SharedImageStore(sender).inventory(for: ImageKey(tag)).images[0].namedAt == state.since)

            let second = try await add(to: sender, "ENV VERSION=2")
            try await tags.update(state, of: reference)
            let report = try await tags.report(on: reference, digests: [first.targetDigest])
            #expect(report.state?.digest == second.targetDigest && report.state?.registryDigest == nil)
            #expect(report.versions.map(\.isShared) == [true])
            try await receiver.ensure("\(tag)@\(first.targetDigest)", registryAuth: nil)
            #expect(try await receiver.resolve("\(tag)@\(first.targetDigest)").id == first.id)
        }
    }

    @Test func `a node that has the pinned digest under the tag fetches nothing`() async throws {
        try await withNodes { _, holders, receiver in
            let own = try await add(to: receiver)
            try await receiver.ensure("\(tag)@\(own.targetDigest)", registryAuth: nil)
            #expect(holders.reads.withLock { $0.isEmpty })
        }
    }

    @Test(.enabled(if: RegistryFixture.isInstalled, "needs docker-registry"))
    func `an image from a registry is not offered`() async throws {
        try await RegistryFixture.with(.none) { registry in
            try await withService { service in
                let layout = try ImageLayout("private")
                defer { layout.remove() }
                try registry.push(layout.directory, as: "app:1")
                try await service.ensure("\(registry.host)/app:1", registryAuth: nil)
                _ = try await add(to: service)
                #expect(try await SharedImageStore(service).inventory().images.map(\.name) == [tag])
            }
        }
    }
}
