import Foundation
import LibCrypto
import SwarmCore
import Testing

@testable import RegistryClient

@Suite struct ManifestPathTests {
    private var documents: [String: [UInt8]] = [:]

    private mutating func add(_ value: some Encodable, as type: String) throws -> BlobDescriptor {
        let bytes = Array(try JSONEncoder().encode(value))
        documents[SHA256.digest(of: bytes)] = bytes
        return BlobDescriptor(mediaType: type, digest: SHA256.digest(of: bytes), size: Int64(bytes.count))
    }

    private mutating func image(_ level: String) throws -> BlobDescriptor {
        let manifest = ImageManifest(configurationDigest: SHA256.digest(of: Array(level.utf8)), size: 2, layers: [])
        var entry = try add(manifest, as: MediaType.dockerManifest)
        entry.platform = ImagePlatform(os: "linux", architecture: "amd64", variant: level)
        return entry
    }

    private mutating func index(_ entries: BlobDescriptor...) throws -> BlobDescriptor {
        try add(ImageIndex(mediaType: MediaType.ociIndex, manifests: entries), as: MediaType.ociIndex)
    }

    private func find(_ top: BlobDescriptor, earlier: String? = nil, isPartial: Bool = false) async -> String {
        var search = ManifestPath.Search(name: "app") { [documents] entry throws(SwarmError) in
            guard let bytes = documents[entry.digest] else { throw SwarmError(.notFound, "missing") }
            return bytes
        }
        search.platform = ImagePlatform(os: "linux", architecture: "amd64", variant: "v3")
        search.isPartial = isPartial
        search.earlierChoice = { _ in earlier }
        do { return try await search.run(from: top).document.descriptor.platform?.variant ?? "" } catch {
            return error.message
        }
    }

    @Test mutating func `inner indexes are searched, up to a limit`() async throws {
        let tooNew = try index(image("v4"))
        #expect(await find(tooNew) == "no matching manifest for linux/amd64/v3 in the manifest list entries of app")
        var top = try index(tooNew, index(image("v1"), image("v2")))
        #expect(await find(top) == "v2")
        for _ in 0..<16 { top = try index(top) }
        #expect(await find(top) == "app has no image in its first 16 indexes")
    }

    @Test mutating func `a stored image keeps its level, and only a partial source gives a lower one`() async throws {
        let (old, new) = (try image("v1"), try image("v3"))
        let top = try index(old, new)
        #expect(await find(top, earlier: old.digest) == "v1")
        documents[new.digest] = nil
        #expect(await find(top) == "missing")
        #expect(await find(top, isPartial: true) == "v1")
    }
}
