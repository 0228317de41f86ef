import ContainerdAPI
import GRPCCore
package import Ports
import RegistryClient
package import SwarmCore
import SwarmModel
import SwiftProtobuf

extension ImageService {
    /// Makes an image of what a container has changed, on top of the image that it was made from.
    /// - Parameter changed: the configuration of the new image, as a whole.
    /// - Returns: the image's id.
    func commit(
        _ containerID: String, of imageID: String, _ wish: ImageCommit, _ changed: ChangedConfiguration
    ) async throws(SwarmError) -> String {
        var name: String?
        if let reference = wish.reference { name = try Self.canonicalName(reference) }
        let image = try await resolve(imageID)
        guard let record = try await record(named: image.name) else {
            throw SwarmError(.notFound, "No such image: \(imageID)")
        }
        return try await withLease { lease throws(SwarmError) in
            let writer = ContentWriter(client: self.client, lease: lease)
            let base = try await self.manifest(
                of: record.target.digest, record.target.mediaType, image.name, writer)
            var file: ImageFile = try Self.decode(
                try await writer.read(base.config.digest, limit: Self.configurationBytesMax), "configuration")
            let (layer, diffID) = try await self.keepingReserve("the commit") { () throws(SwarmError) in
                try await self.difference(of: containerID, image.topChainID, writer)
            }
            let now = Timestamp(nanoseconds: Self.wallClock()).description
            let configuration: ImageConfiguration = changed.configuration
            (file.created, file.author, file.config) = (now, wish.author, configuration)
            file.parent = base.config.digest
            file.rootfs.diffIDs.append(diffID)
            let command = ((configuration.entrypoint ?? []) + (configuration.cmd ?? [])).joined(separator: " ")
            file.history = (file.history ?? base.layers.map { _ in .init() })
            file.history?.append(
                .init(created: now, createdBy: command, author: wish.author, comment: wish.comment))
            let layers = base.layers + [layer]
            let target = try await self.storeManifest(try changed.encode(file), file.rootfs.diffIDs, layers, writer)
            try await self.keepingReserve("the commit") { [diffIDs = file.rootfs.diffIDs] () throws(SwarmError) in
                try await self.unpack(layers, diffIDs: diffIDs, lease: lease)
            }
            try await self.putRecords([name ?? target.id], target.descriptor)
            return target.id
        }
    }

    /// A container's changes as a layer, and the digest of what it unpacks to.
    private func difference(
        of containerID: String, _ parent: String, _ writer: ContentWriter
    ) async throws(SwarmError) -> (BlobDescriptor, String) {
        let key = "commit-\(UInt64.random(in: 0 ... .max))"
        do throws(SwarmError) {
            let before = try await containerd("Snapshots.View") {
                try await client.snapshots.view(
                    .with { ($0.snapshotter, $0.key, $0.parent) = (Self.snapshotter, key, parent) },
                    metadata: writer.metadata, options: ContainerdClient.quick
                ).mounts
            }
            let after = try await containerd("Snapshots.Mounts") {
                try await client.snapshots.mounts(
                    .with { ($0.snapshotter, $0.key) = (Self.snapshotter, containerID) },
                    options: ContainerdClient.quick
                ).mounts
            }
            let type = MediaType.ociLayer + "+gzip"
            let layer = try await containerd("Diff.Diff") {
                try await client.diff.diff(
                    .with {
                        ($0.left, $0.right, $0.mediaType, $0.ref) = (before, after, type, key)
                    }, metadata: writer.metadata, options: ContainerdClient.within(Self.applyTimeout)
                ).diff
            }
            let labels = try await containerd("Content.Info") {
                try await client.content.info(
                    .with { $0.digest = layer.digest }, metadata: writer.metadata, options: ContainerdClient.quick
                ).info.labels
            }
            guard let diffID = labels["containerd.io/uncompressed"] else {
                throw SwarmError(.internal, "containerd reported no diff ID for layer \(layer.digest)")
            }
            await removeSnapshot(key)
            return (BlobDescriptor(mediaType: type, digest: layer.digest, size: layer.size), diffID)
        } catch {
            await Task { await removeSnapshot(key) }.value
            throw error
        }
    }
}

extension ImageConfiguration {
    /// What is said here, and what another says where nothing is: Docker's rule for commits.
    func merged(over other: ImageConfiguration) -> ImageConfiguration {
        func given(_ text: String?) -> String? { text?.isEmpty == false ? text : nil }
        var result = self
        result.user = given(user) ?? other.user
        result.workingDir = given(workingDir) ?? other.workingDir
        result.stopSignal = given(stopSignal) ?? other.stopSignal
        result.healthcheck = healthcheck ?? other.healthcheck
        if entrypoint?.isEmpty ?? true {
            // Another command goes with the entrypoint that is there.
            result.entrypoint = other.entrypoint
            if cmd?.isEmpty ?? true { result.cmd = other.cmd }
        }
        let names = Set((env ?? []).map { $0.prefix { $0 != "=" } })
        result.env = (env ?? []) + (other.env ?? []).filter { !names.contains($0.prefix { $0 != "=" }) }
        result.labels = (other.labels ?? [:]).merging(labels ?? [:]) { $1 }
        result.exposedPorts = (other.exposedPorts ?? [:]).merging(exposedPorts ?? [:]) { $1 }
        result.volumes = (other.volumes ?? [:]).merging(volumes ?? [:]) { $1 }
        return result
    }
}

extension ContainerdRuntimeService {
    package func commit(_ containerID: String, _ wish: ImageCommit) async throws(SwarmError) -> String {
        let record = try table.record(of: containerID)
        let image = try await images.resolve(record.imageID)
        let changed = try ChangedConfiguration(
            wish.changes, to: wish.configuration.merged(over: Self.configuration(of: record, image.configuration)))
        // What is being written would be torn.
        let mustPause = wish.pauses && table[containerID].isRunning
        if mustPause { try await pause(containerID) }
        do throws(SwarmError) {
            let id = try await images.commit(containerID, of: record.imageID, wish, changed)
            if mustPause { try await unpause(containerID) }
            return id
        } catch {
            // The first failure is the one to be told.
            if mustPause { try? await unpause(containerID) }
            throw error
        }
    }

    /// What the container runs, as its image would have to say it.
    private static func configuration(
        of record: ContainerRecord, _ image: ImageConfiguration
    ) -> ImageConfiguration {
        let spec = record.spec
        var own = ImageConfiguration()
        (own.user, own.workingDir, own.stopSignal) = (spec.user, spec.dir, spec.stopSignal)
        (own.env, own.entrypoint, own.cmd) = (spec.env?.filter { $0.contains("=") }, spec.command, spec.args)
        (own.labels, own.healthcheck) = (record.labels, record.healthcheck)
        let ports = record.standalone?.exposedPorts ?? []
        own.exposedPorts = Dictionary(ports.map { ($0, EmptyObject()) }, uniquingKeysWith: { $1 })
        return own.merged(over: image)
    }
}
