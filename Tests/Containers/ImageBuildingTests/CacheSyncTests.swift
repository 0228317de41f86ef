import Foundation
import Testing

@testable import ImageBuilding

struct CacheSyncTests {
    @Test func `a cache is suspect in a later boot until it has been synced`() throws {
        let folder = NSTemporaryDirectory() + "/cache-" + UUID().uuidString
        defer { Files.remove(folder) }
        let cache = CacheSync(store: BuildahStore(folder: folder))
        #expect(!cache.isSuspect(in: "first"))
        try cache.willWrite(in: "first")
        #expect(!cache.isSuspect(in: "first") && cache.isSuspect(in: "second"))
        try cache.sync(in: "second")
        #expect(cache.isSuspect(in: "second"))
        try cache.sync(in: "first")
        #expect(!cache.isSuspect(in: "second"))
    }
}
