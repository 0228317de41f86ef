import Glibc
import Logging
import RegistryClient
import SwarmCore
import SwarmModel

/// Removes unused images when their disk fills. An image is removed only after its registry has confirmed every one of
/// its names, so that nothing is lost that cannot be pulled again. A copy from another node is removed unless the swarm
/// needs it here.
package struct ImageCollector: Sendable {
    private static let checkInterval = Duration.seconds(10)
    /// The pause after a pass that left the disk too full, which limits the requests to registries.
    private static let retryInterval = Duration.seconds(60)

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
        let configuration = runtime.configuration
        let root = configuration.containerdSocket == nil ? configuration.dataDirectory : "/var/lib"
        self.init(
            images: runtime.images, policy: policy, disk: { Self.usage(of: root + "/containerd") },
            imagesInUse: { await runtime.imagesInUse })
    }

    /// Watches the disk until the task is cancelled.
    package func run() async {
        guard policy.isEnabled else { return }
        await images.onFullDisk { await collect(untilLowThreshold: false) > 0 }
        var (pause, hasWarned) = (Self.checkInterval, false)
        while (try? await Task.sleep(for: pause)) != nil {
            if disk().map(policy.shouldStart) == true { await collect(untilLowThreshold: true) }
            guard let usage = disk(), policy.shouldStart(at: usage) else {
                (pause, hasWarned) = (Self.checkInterval, false)
                continue
            }
            if !hasWarned {
                images.logger.warning(
                    "the image disk is filling up and no more images can be removed safely; free some space",
                    metadata: ["used": "\(Int(usage.percent))%"])
            }
            (pause, hasWarned) = (Self.retryInterval, true)
        }
    }

    /// Returns the number of images removed.
    @discardableResult func collect(untilLowThreshold: Bool) async -> Int {
        var count = 0
        do {
            try await passes.pass("") { () async throws(SwarmError) in
                let start = ContinuousClock.now
                var unreachable: Set<String> = []
                for image in policy.candidates(among: try await inventory(at: start)) {
                    if Task.isCancelled || untilLowThreshold && disk().map(policy.shouldStop) != false { break }
                    let isSafe = try await image.isCopy ? isSpare(image) : canPullAgain(image, &unreachable)
                    guard isSafe else { continue }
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
            inventory.append(
                ImageCollectionPolicy.Image(
                    id: id, names: records.map(\.name), hasContainer: used.contains(id),
                    unusedFor: await images.usage.unusedFor(id), isCopy: records.allSatisfy(\.origin.isPeer)))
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
        var status = statvfs()
        guard unsafe statvfs(path, &status) == 0, status.f_blocks >= status.f_bfree else { return nil }
        let block = UInt64(status.f_frsize)
        return DiskUsage(
            usedBytes: UInt64(status.f_blocks - status.f_bfree) * block, availableBytes: UInt64(status.f_bavail) * block
        )
    }
}

extension ContainerdRuntimeService {
    fileprivate var imagesInUse: Set<String> { Set(table.entries.values.compactMap(\.record?.imageID)) }
}
