import ContainerdAPI
import GRPCCore
import Logging
import RegistryClient
import SwarmCore
import SwiftProtobuf

/// Finds unpacked layers that have lost files or data, and repairs them from their blobs.
///
/// A layer is repaired in place, because containerd removes none that a container or another layer is built on.
struct LayerRepair: Sendable {
    /// Marks a snapshot whose files were on the disk before its commit. Release 0.5 did not sync them.
    static let syncedLabel = "com.swarmd.synced"

    /// What is known of a layer that was not synced. A label of its blob keeps it.
    private enum Check: String { case measured, compared }

    private struct Layer: Sendable {
        var blob: BlobDescriptor
        var diffID: String
        var snapshot: Containerd_Services_Snapshots_V1_Info
        var check: Check?

        var isSynced: Bool { snapshot.labels[LayerRepair.syncedLabel] != nil }
        var checkLabel: String { "com.swarmd.checked." + snapshot.name.suffix(64) }
    }

    let images: ImageService

    private var client: ContainerdClient { images.client }

    /// Measures each layer that was not synced, once. A layer is unpacked again only if it shows a loss.
    func checkUnsyncedLayers() async {
        guard let unsynced = try? await unsyncedSnapshots(), !unsynced.isEmpty else { return }
        var seen: Set<String> = []
        for image in (try? await images.list()) ?? [] where seen.insert(image.id).inserted && !Task.isCancelled {
            guard !unsynced.isDisjoint(with: ImageService.chainIDs(image.diffIDs)) else { continue }
            do throws(SwarmError) { try await repair(image.name, isRequested: false) } catch {
                images.logger.warning(
                    "failed to check an image's files", metadata: ["image": "\(image.name)", "error": "\(error)"])
            }
        }
    }

    /// With `isRequested`, a user has asked for the image again. Then every layer is measured, and one that was not
    /// synced is compared with its blob, once.
    func repair(_ name: String, isRequested: Bool = true) async throws(SwarmError) {
        guard let record = try await images.record(named: name) else { return }
        let content = ContentWriter(client: client, lease: "")
        let blobs = try await images.manifest(of: record.target.digest, record.target.mediaType, name, content).layers
        let layers = try await unpacked(blobs, diffIDs: images.describe(record).diffIDs)
        guard layers.contains(where: { isRequested || !$0.isSynced && $0.check == nil }) else { return }
        try await images.withLease { lease throws(SwarmError) in
            try await repair(layers, isRequested: isRequested, lease: lease)
        }
    }

    /// For an image that a user has just supplied.
    func repair(_ blobs: [BlobDescriptor], diffIDs: [String], lease: String) async throws(SwarmError) {
        try await repair(unpacked(blobs, diffIDs: diffIDs), isRequested: true, lease: lease)
    }

    private func repair(_ layers: [Layer], isRequested: Bool, lease: String) async throws(SwarmError) {
        let content = ContentWriter(client: client, lease: lease)
        for (layer, directory) in zip(layers, try await directories(of: layers, content)) {
            guard isRequested || !layer.isSynced && layer.check == nil else { continue }
            let isTrusted = layer.isSynced || layer.check == .compared
            try await images.blobTurns.pass("repair " + layer.snapshot.name) { () throws(SwarmError) in
                var compares = isRequested && !isTrusted
                if !compares { compares = try await showsLoss(layer, in: directory, trustsHoles: isTrusted) }
                if compares { try await restore(layer, in: directory, content) }
                guard !isTrusted else { return }
                let check: Check = compares ? .compared : .measured
                try await content.relabel(layer.blob.digest, [layer.checkLabel: check.rawValue])
            }
        }
    }

    private func showsLoss(_ layer: Layer, in directory: String, trustsHoles: Bool) async throws(SwarmError) -> Bool {
        let committed = try await containerd("Snapshots.Usage") {
            try await client.snapshots.usage(
                .with { ($0.snapshotter, $0.key) = (ImageService.snapshotter, layer.snapshot.name) },
                options: ContainerdClient.quick)
        }
        return try await BlockingWork.run {
            LayerFiles(directory: directory)
                .showsLoss(bytes: committed.size, inodes: committed.inodes, trustsHoles: trustsHoles)
        }
    }

    private func restore(_ layer: Layer, in directory: String, _ content: ContentWriter) async throws(SwarmError) {
        let key = "repair-\(UInt64.random(in: 0 ... .max))"
        // After a failure, the scratch snapshot goes with the lease.
        let count = try await images.keepingReserve("the repair of an image") { () throws(SwarmError) -> Int in
            let mounts = try await client.prepareSnapshot(
                .with { ($0.snapshotter, $0.key, $0.parent) = (ImageService.snapshotter, key, layer.snapshot.parent) },
                metadata: content.metadata)
            guard try await images.apply(layer.blob, mounts, content.metadata) == layer.diffID,
                let intact = SnapshotMounts(proto: mounts).writableDirectory
            else {
                throw SwarmError(
                    .failedPrecondition,
                    "layer \(layer.blob.digest) is damaged: remove its images, and pull or load them again")
            }
            return try await BlockingWork.run { () throws(SwarmError) in
                try LayerFiles(directory: directory).restore(from: intact)
            }
        }
        await images.removeSnapshot(key)
        guard count > 0 else { return }
        images.logger.warning(
            "repaired damaged files of an image", metadata: ["layer": "\(layer.diffID)", "files": "\(count)"])
    }

    // MARK: Asking containerd

    private func unsyncedSnapshots() async throws(SwarmError) -> Set<String> {
        try await containerd("Snapshots.List") {
            try await client.snapshots.list(
                .with { $0.snapshotter = ImageService.snapshotter }, options: ContainerdClient.slow
            ) { response in
                var names: Set<String> = []
                for try await part in response.messages {
                    let unsynced = part.info.filter { $0.kind == .committed && $0.labels[Self.syncedLabel] == nil }
                    names.formUnion(unsynced.map(\.name))
                }
                return names
            }
        }
    }

    /// The layers that are unpacked, from the bottom.
    private func unpacked(_ blobs: [BlobDescriptor], diffIDs: [String]) async throws(SwarmError) -> [Layer] {
        var layers: [Layer] = []
        for (blob, (diffID, key)) in zip(blobs, zip(diffIDs, ImageService.chainIDs(diffIDs))) {
            guard let snapshot = try await images.snapshot(key) else { break }
            var layer = Layer(blob: blob, diffID: diffID, snapshot: snapshot)
            if !layer.isSynced {
                let labels = try await ContentWriter(client: client, lease: "").labels(of: blob.digest)
                layer.check = labels[layer.checkLabel].flatMap(Check.init)
            }
            layers.append(layer)
        }
        return layers
    }

    /// Their directories, from the bottom. A top layer that has lost its directory is removed, so that the next
    /// container unpacks it again.
    private func directories(of layers: [Layer], _ content: ContentWriter) async throws(SwarmError) -> [String] {
        for (index, layer) in layers.enumerated().reversed() {
            let key = "view-\(UInt64.random(in: 0 ... .max))"
            do throws(SwarmError) {
                let mounts = try await containerd("Snapshots.View") {
                    try await client.snapshots.view(
                        .with {
                            ($0.snapshotter, $0.key, $0.parent) = (ImageService.snapshotter, key, layer.snapshot.name)
                        }, metadata: content.metadata, options: ContainerdClient.quick
                    ).mounts
                }
                await images.removeSnapshot(key)
                let found =
                    index == 0 ? mounts.map(\.source) : SnapshotMounts(proto: mounts).lowerDirectories.reversed()
                return found.count == index + 1 ? found : []
            } catch  where error.rpc?.isParentMissing == true {
                await images.removeSnapshot(layer.snapshot.name)
            }
        }
        return []
    }
}
