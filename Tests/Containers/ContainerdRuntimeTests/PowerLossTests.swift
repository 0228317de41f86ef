import ContainerdAPI
import Foundation
import GRPCCore
import Logging
import Ports
import RegistryClient
import SwarmCore
import SwarmModel
import SwiftProtobuf
import Testing

@testable import ContainerdRuntime

/// The states that a power loss leaves, made by hand. The scenario `small.d/25-power.sh` cuts real power.
@Suite(.serialized, .enabled(if: getuid() == 0, "needs root"), .timeLimit(.minutes(3))) struct PowerLossTests {
    private static func archive(_ script: String) throws -> [UInt8] {
        let scratch = try ScratchDirectory()
        scratch.shell("mkdir root; (cd root; \(script)); tar -C root -cf layer.tar .")
        return Array(try Data(contentsOf: URL(filePath: scratch.path + "/layer.tar")))
    }

    private static func supply(_ archive: [UInt8], to images: ImageService) async throws {
        _ = try await images.importRootFileSystem(RootFileSystemArchive.stream(archive), reference: "app", changes: [])
    }

    /// Unpacks the image's layer again as release 0.5 did, and returns its directory.
    private static func unpackWithoutSync(_ images: ImageService) async throws -> String {
        let image = try await images.resolve("app")
        let target = try #require(try await images.record(named: image.name)).target
        await images.removeSnapshot(image.topChainID)
        return try await images.withLease { lease throws(SwarmError) in
            let content = ContentWriter(client: images.client, lease: lease)
            let layer = try await images.manifest(of: target.digest, target.mediaType, "app", content).layers[0]
            let mounts = try await images.client.prepareSnapshot(
                .with { ($0.snapshotter, $0.key) = ("overlayfs", "old") }, metadata: content.metadata)
            _ = try await images.apply(layer, mounts, content.metadata)
            try await containerd("Snapshots.Commit") {
                _ = try await images.client.snapshots.commit(
                    .with { ($0.snapshotter, $0.key, $0.name) = ("overlayfs", "old", image.topChainID) },
                    metadata: content.metadata)
            }
            return mounts[0].source
        }
    }

    private static let files = "mkdir d; seq 9000 >d/big; ln d/big hard; ln -s d/big link; echo 1 >small; : >empty"

    /// Leaves out the root, whose time is that of the unpacking and not the archive's.
    private static func listing(_ directory: String) throws -> String {
        let entries = "find . -mindepth 1 -printf '%p %y %m %U %n %T@ %l\\n' | sort"
        return try Shell.run("cd \(directory); \(entries); find . -type f | sort | xargs cksum")
    }

    @Test(arguments: [": >d/big", "rm link", "rm -r d hard", "n=$(stat -c %s small); : >small; truncate -s $n small"])
    func `an unsynced layer that shows a loss is repaired without being asked`(damage: String) async throws {
        try await withRuntime { runtime, _ in
            try await Self.supply(Self.archive(Self.files), to: runtime.images)
            let directory = try await Self.unpackWithoutSync(runtime.images)
            let whole = try Self.listing(directory)
            try Shell.run("cd \(directory); \(damage)")
            await LayerRepair(images: runtime.images).checkUnsyncedLayers()
            #expect(try Self.listing(directory) == whole)
        }
    }

    @Test func `importing an unsynced layer again also finds data that became zeros, and keeps intact files`()
        async throws
    {
        try await withRuntime { runtime, _ in
            let archive = try Self.archive(Self.files)
            try await Self.supply(archive, to: runtime.images)
            let directory = try await Self.unpackWithoutSync(runtime.images)
            let (whole, intact) = (try Self.listing(directory), FileIdentity(directory + "/small"))
            try Shell.run("dd if=/dev/zero of=\(directory)/hard bs=4096 count=1 seek=2 conv=notrunc status=none")
            await LayerRepair(images: runtime.images).checkUnsyncedLayers()
            try await Self.supply(archive, to: runtime.images)
            #expect(try Self.listing(directory) == whole)
            #expect(FileIdentity(directory + "/small") == intact)
        }
    }

    @Test func `a layer that has lost its directory is unpacked again`() async throws {
        try await withRuntime { runtime, _ in
            try await Self.supply(RootFileSystemArchive.busybox(), to: runtime.images)
            let directory = try await Self.unpackWithoutSync(runtime.images)
            try FileManager.default.removeItem(atPath: String(directory.dropLast("/fs".count)))
            await LayerRepair(images: runtime.images).checkUnsyncedLayers()
            #expect(try await runtime.run(request(["echo", "whole"])).output == ["whole"])
        }
    }

    @Test func `a blob that has lost its file can be stored again after a restart`() async throws {
        try await withRuntime { runtime, _ in
            let archive = try Self.archive(Self.files)
            try await Self.supply(archive, to: runtime.images)
            let digest = ContentWriter.digest(of: archive)
            let blobs = runtime.imageDirectory + "/io.containerd.content.v1.content/blobs/sha256/"
            try FileManager.default.removeItem(atPath: blobs + digest.dropFirst(7))
            let target = try #require(try await runtime.images.record(named: "docker.io/library/app:latest")).target
            let top = BlobDescriptor(mediaType: target.mediaType, digest: target.digest, size: target.size)
            #expect(try await !runtime.images.hasBlobs(of: top, "app"))
            try await Self.supply(archive, to: ImageService(client: runtime.client, logger: Logger(label: "test")))
            #expect(try await runtime.images.blobFiles.isReadable(digest))
        }
    }

    @Test func `only an interrupted creation takes its anonymous volume along`() async throws {
        try await withRuntime { runtime, _ in
            let complete = request(["true"]) { $0.mounts = [Mount(target: "/data")] }
            try await runtime.create(complete)
            #expect(await runtime.recordFiles.newVolumes(of: complete.id).names.isEmpty)
            let before = try await runtime.volumes().map(\.name)
            let orphan = try await runtime.createVolume(nil, driver: nil, labels: [:]).name
            try await runtime.recordFiles.newVolumes(of: String(repeating: "a", count: 64)).note([orphan])
            await runtime.sweep()
            #expect(before.count == 1)
            #expect(try await runtime.volumes().map(\.name) == before)
        }
    }

    @Test(arguments: [0, Int64.max])
    func `either way of syncing takes links, pipes and deep trees`(dirtyBytes: Int64) throws {
        let scratch = try ScratchDirectory()
        scratch.shell("\(Self.files); mkfifo pipe; ln -s /nowhere broken")
        try DiskSync.tree(OpenDirectory(path: scratch.path), dirtyBytes: dirtyBytes)
        scratch.shell("mkdir -p " + String(repeating: "d/", count: 300))
        try DiskSync.tree(OpenDirectory(path: scratch.path), dirtyBytes: dirtyBytes)
        #expect(throws: SwarmError.self) { try DiskSync.tree(scratch.path + "/absent") }
    }

    @Test func `a log loses its trailing zeros, and a checkpoint beyond its end skips no new line`() async throws {
        try await LogFileTests.withLog { (log, base) async throws in
            LogFileTests.append(log, "good")
            let end = log.piece(LogOptions(), from: .beginning, bytesMax: 1 << 20).position
            let buffer = LogBuffer(directory: base)
            buffer.save(LogBuffer.Checkpoint(file: end.file, offset: end.offset + 100_000))
            try Shell.run("truncate -s +100000 \(base)/log")
            let again = LogFileTests.open(base)
            let checkpoint = buffer.readCheckpoint(within: again)
            LogFileTests.append(again, "better")
            #expect(try !Data(contentsOf: URL(filePath: base + "/log")).contains(0))
            let lines = again.piece(LogOptions(), from: checkpoint.position, bytesMax: 1 << 20)
            #expect(LogPieceTests.texts(lines) == ["better"])
        }
    }
}
