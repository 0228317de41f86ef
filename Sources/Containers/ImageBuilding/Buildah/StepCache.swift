import BuildPlanning
import FoundationEssentials
import LibCrypto
import SwarmCore

/// Finds the image that a step made from the same inputs before, and keeps the folders of cache mounts.
struct StepCache: Sendable {
    let store: BuildahStore

    private var steps: String { store.folder + "/steps" }
    private var builds: String { store.folder + "/builds" }

    static func key(_ inputs: any Encodable...) throws -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        let hash = SHA256()
        for input in inputs { hash.update(Array(try encoder.encode(input)) + [0]) }
        return Hexadecimal.encode(hash.finish())
    }

    func image(for key: String) -> String? {
        Files.contents(steps + "/" + key).map { String(decoding: $0, as: UTF8.self) }.flatMap {
            store.has($0) ? $0 : nil
        }
    }

    func remember(_ id: String, for key: String) throws(SwarmError) {
        try Files.makeFolder(steps)
        try Files.write(id.utf8, to: steps + "/" + key)
    }

    /// Protects the images of the newest build of one name from ``removeOldBuilds()``.
    func keep(_ ids: Set<String>, for build: String) throws(SwarmError) {
        try Files.makeFolder(builds)
        try Files.write(ids.joined(separator: "\n").utf8, to: builds + "/" + build)
    }

    func removeOldBuilds() async throws {
        let lists = Files.names(in: builds).compactMap { Files.contents(builds + "/" + $0) }
        let kept = Set(lists.flatMap { String(decoding: $0, as: UTF8.self).split(separator: "\n") })
        defer { for key in Files.names(in: steps) where image(for: key) == nil { Files.remove(steps + "/" + key) } }
        try await store.remove(store.images.filter { !kept.contains($0[...]) })
    }
}
