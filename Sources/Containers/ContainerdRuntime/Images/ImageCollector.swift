import Execution
package import HostSystem
import LibCrypto
import Logging
import RegistryClient
import SwarmCore
import SwarmModel

/// Removes unused images when their disk fills. What tasks have pulled, and nothing names any more, simply goes. Any
/// other image goes only after its registry has confirmed that its users can pull it. A superseded build or a copy
/// from another node is removed unless the swarm needs it here.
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
                let candidates = policy.candidates(among: try await inventory(at: start))
                let logins: [String: String] = await logins(for: candidates)
                let known: [String: ImageUse]? = await uses(of: candidates, logins)
                for image in ImageCollectionPolicy.inOrderOfRemoval(candidates, uses: known) {
                    if Task.isCancelled || isEnough() { break }
                    guard let lookups = ImageCollectionPolicy.lookups(beforeRemoving: image, uses: known),
                        await confirm(lookups, of: image, logins, &unreachable)
                    else { continue }
                    let isShared: Bool = image.isCopy || image.isUntaggedBuild || !image.digestsBeforePush.isEmpty
                    if isShared, try await !isSpare(image) { continue }
                    // A service may have been deployed since the pass began.
                    let latest: [String: ImageUse]? = known == nil ? nil : await uses(of: [image], logins)
                    guard ImageCollectionPolicy.lookups(beforeRemoving: image, uses: latest) == lookups else {
                        continue
                    }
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
                    created: records[0].created, digestsBeforePush: earlier, isPulledByTasks: records.isPulledByTasks,
                    localNames: Set(records.filter { $0.origin != .registry }.map(\.name)),
                    digests: Set(records.map(\.targetDigest))))
        }
        return inventory
    }

    private func isSpare(_ image: ImageCollectionPolicy.Image) async throws(SwarmError) -> Bool {
        try await SharedImageStore(images).objections(toRemoving: Set(image.names)).isEmpty
    }

    /// By repository.
    private func logins(for candidates: [ImageCollectionPolicy.Image]) async -> [String: String] {
        var logins: [String: String] = [:]
        for reference in candidates.flatMap(\.references) {
            logins[reference.repository] = await images.usage.registryAuth(for: reference.repository)
        }
        return logins
    }

    /// Nil if no manager could say.
    private func uses(
        of candidates: [ImageCollectionPolicy.Image], _ logins: [String: String]
    ) async -> [String: ImageUse]? {
        guard let peers = await images.peers else { return [:] }
        var uses: [String: ImageUse] = [:]
        for first in stride(from: 0, to: candidates.count, by: ImageUseQuery.maximumImages) {
            var query: ImageUseQuery = ImageUseQuery()
            for image in candidates[first...].prefix(ImageUseQuery.maximumImages) {
                query.ids.insert(image.id)
                query.names.formUnion(image.names)
                if image.isCopy { query.copiedTags.formUnion(image.names.filter { !ImageService.isNameless($0) }) }
                for repository in image.references.map(\.repository) {
                    query.logins[repository] = logins[repository].map { SHA256.digest(of: Array($0.utf8)) }
                }
            }
            guard let answer = await peers.uses(of: query) else { return nil }
            uses.merge(answer) { $1 }
        }
        return uses
    }

    private func confirm(
        _ lookups: [ImageCollectionPolicy.Lookup], of image: ImageCollectionPolicy.Image, _ logins: [String: String],
        _ unreachable: inout Set<String>
    ) async -> Bool {
        for lookup in lookups {
            let reference: ImageReference = lookup.reference
            guard !unreachable.contains(reference.domain) else { return false }
            do {
                let auth: String? = lookup.usesLogin ? logins[reference.repository] : nil
                let digest: String = try await images.source(reference, registryAuth: auth).read {
                    repository throws(SwarmError) in try await repository.resolve().digest
                }
                if lookup.isExact, !image.digests.contains(digest) { return false }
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
    package nonisolated var imageDirectory: String { configuration.imageDirectory }

    fileprivate var imagesInUse: Set<String> { Set(table.entries.values.compactMap(\.record?.imageID)) }
}

extension RuntimeConfiguration {
    var imageDirectory: String { (containerdSocket == nil ? dataDirectory : "/var/lib") + "/containerd" }
}
