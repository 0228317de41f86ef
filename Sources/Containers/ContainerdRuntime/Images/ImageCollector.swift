package import HostSystem
import Logging
import RegistryClient
import SwarmCore
import SwarmModel

/// Removes unused images when their disk fills. An image is removed only after its registry has confirmed every one of
/// its names, so that nothing is lost that cannot be pulled again. A superseded build or a copy from another node is
/// removed unless the swarm needs it here.
package struct ImageCollector: Sendable {
    private let images: ImageService
    private let policy: ImageCollectionPolicy
    private let disk: @Sendable () -> DiskUsage?
    /// The IDs of the images that containers were created from.
    private let imagesInUse: @Sendable () async throws(SwarmError) -> Set<String>
    private let passes = Turnstile(limit: 1)

    init(
        images: ImageService, policy: ImageCollectionPolicy, disk: @escaping @Sendable () -> DiskUsage?,
        imagesInUse: @escaping @Sendable () async throws(SwarmError) -> Set<String>
    ) {
        (self.images, self.policy, self.disk, self.imagesInUse) = (images, policy, disk, imagesInUse)
    }

    package init(_ runtime: ContainerdRuntimeService, policy: ImageCollectionPolicy) {
        self.init(
            images: runtime.images, policy: policy, disk: { Self.usage(of: runtime.imageDirectory) },
            imagesInUse: { await runtime.imagesInUse })
    }

    /// Lets the budget free images, and keeps pulls out of its reserve.
    package func join(_ budget: DiskBudget, in directory: String) async {
        await images.setDirectory(directory)
        await images.onFullDisk {
            let before: TreeSize = FreeSpace(at: directory)?.free ?? TreeSize()
            await budget.reclaimer.run(in: directory, through: .taskLogs) { _ in false }
            return FreeSpace(at: directory).map { $0.free.bytes > before.bytes || $0.free.inodes > before.inodes }
                == true
        }
        guard policy.isEnabled else { return }
        budget.reclaimer.add(.unusedImages, in: directory) { await collect(until: $0) }
        budget.reclaimer.add(.unpackedImages, in: directory) { await dropUnpackedFiles(until: $0) }
    }

    package var isAboveHighThreshold: Bool { disk().map(policy.shouldStart) == true }
    package var isBelowLowThreshold: Bool { disk().map(policy.shouldStop) != false }

    /// Returns the number of images removed.
    @discardableResult package func collect(untilLowThreshold: Bool) async -> Int {
        await collect { untilLowThreshold && isBelowLowThreshold }
    }

    /// Of the untagged builds that have to stay, as for a rollback.
    private func dropUnpackedFiles(until isEnough: @Sendable () -> Bool) async {
        let idle = ((try? await inventory(at: .now)) ?? []).filter {
            !$0.hasContainer && ($0.isUntaggedBuild || $0.isCopy)
        }
        for image in idle.sorted(by: { $0.unusedFor > $1.unusedFor }) where !isEnough() {
            do { try await UnpackedFiles(images: images).drop(of: images.resolve(image.names[0])) } catch {
                images.logger.warning("failed to delete an image's unpacked files", metadata: ["error": "\(error)"])
            }
        }
    }

    @discardableResult private func collect(until isEnough: @Sendable () -> Bool) async -> Int {
        var count = 0
        do {
            try await passes.pass("") { () async throws(SwarmError) in
                let start = ContinuousClock.now
                var unreachable: Set<String> = []
                for image in policy.candidates(among: try await inventory(at: start)) {
                    if Task.isCancelled || isEnough() { break }
                    let isSafe =
                        try await image.isCopy || image.isUntaggedBuild
                        ? isSpare(image) : canPullAgain(image, &unreachable)
                    guard isSafe else { continue }
                    if !image.digestsBeforePush.isEmpty, try await !isSpare(image) { continue }
                    if try await remove(image, unusedSince: start) { count += 1 }
                }
            }
        } catch {
            images.logger.warning("failed to remove unused images", metadata: ["error": "\(error)"])
        }
        return count
    }

    private func inventory(at time: ContinuousClock.Instant) async throws(SwarmError) -> [ImageCollectionPolicy.Image] {
        let byID = Dictionary(grouping: try await images.list(), by: \.id)
        await images.usage.discard(except: Set(byID.keys), before: time)
        let used = try await imagesInUse()
        var inventory: [ImageCollectionPolicy.Image] = []
        for (id, records) in byID {
            let earlier = records.digestsBeforePush
            inventory.append(
                ImageCollectionPolicy.Image(
                    id: id, names: records.map(\.name), hasContainer: used.contains(id),
                    unusedFor: await images.usage.unusedFor(id, at: time), isCopy: records.allSatisfy(\.origin.isPeer),
                    buildNames: records.count { $0.origin == .build && !earlier.contains($0.name) },
                    created: records[0].created, digestsBeforePush: earlier))
        }
        return inventory
    }

    private func isSpare(_ image: ImageCollectionPolicy.Image) async throws(SwarmError) -> Bool {
        try await SharedImageStore(images).objections(toRemoving: Set(image.names)).isEmpty
    }

    private func canPullAgain(_ image: ImageCollectionPolicy.Image, _ unreachable: inout Set<String>) async -> Bool {
        for reference in image.references {
            guard !unreachable.contains(reference.domain) else { return false }
            do {
                let auth = await images.usage.registryAuth(for: reference.repository)
                _ = try await images.source(reference, registryAuth: auth).read { repository throws(SwarmError) in
                    try await repository.resolve()
                }
            } catch {
                if error.isRegistryOutage { unreachable.insert(reference.domain) }
                images.logger.debug(
                    "keeping an unused image because its registry did not confirm that it can be pulled again",
                    metadata: ["image": "\(reference.familiar)", "error": "\(error)"])
                return false
            }
        }
        return true
    }

    private func remove(
        _ image: ImageCollectionPolicy.Image, unusedSince time: ContinuousClock.Instant
    ) async throws(SwarmError) -> Bool {
        // The registry may have taken long, and a name may belong to another image by now.
        guard try await images.list().filter({ $0.id == image.id }).map(\.name) == image.names,
            try await !imagesInUse().contains(image.id)
        else { return false }
        let isRemoved = try await images.usage.remove(image.id, unusedSince: time) { () throws(SwarmError) in
            for name in image.names { try await images.deleteRecord(name, ifImageIs: image.id) }
        }
        if isRemoved {
            images.logger.info(
                "removed an unused image to free disk space",
                metadata: ["image": "\(image.references.map(\.familiar).joined(separator: " "))"])
        }
        return isRemoved
    }

    static func usage(of path: String) -> DiskUsage? {
        FreeSpace(at: path).map {
            DiskUsage(
                usedBytes: UInt64($0.used.bytes), availableBytes: UInt64($0.free.bytes),
                inodePercent: 100 * Double($0.used.inodes) / max(1, Double($0.used.inodes) + Double($0.free.inodes)))
        }
    }
}

extension ContainerdRuntimeService {
    /// Has the images and the containers' writable layers.
    package nonisolated var imageDirectory: String {
        (configuration.containerdSocket == nil ? configuration.dataDirectory : "/var/lib") + "/containerd"
    }

    fileprivate var imagesInUse: Set<String> { Set(table.entries.values.compactMap(\.record?.imageID)) }
}
