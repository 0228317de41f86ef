import Execution
import FoundationEssentials
import Glibc
import Logging
import RegistryClient
import SwarmCore
import Testing

@testable import ContainerdRuntime

/// A swarm whose services name these images, or whose managers do not answer.
private struct Services: ImagePeers {
    let named: [String]?

    func locate(_ key: ImageKey, thorough: Bool) -> ImageLocation? { nil }
    func read(_ request: BlobRead, viaManager: Bool) -> [UInt8] { [] }
    func objections(to removal: ImageRemovalQuery) -> [String: String] { [:] }
    func uses(of query: ImageUseQuery) -> [String: ImageUse]? {
        let use = ImageUse(isCurrent: true, hasLogin: false)
        return named.map { Dictionary($0.flatMap(query.matches).map { ($0, use) }) { $1 } }
    }
}

/// Moved tags and image collection, with Debian's docker-registry and a containerd of the test's own.
@Suite(.serialized, .enabled(if: getuid() == 0 && RegistryFixture.isInstalled, "needs root and docker-registry"))
struct ImageLifetimeTests {
    private func withService(_ body: (ImageService, RegistryFixture) async throws -> Void) async throws {
        try await RegistryFixture.with(.none) { registry in
            try await withContainerd { supervisor, _ in
                let client = try ContainerdClient(socket: supervisor.socket)
                defer { client.shutdown() }
                try await body(ImageService(client: client, logger: Logger(label: "test")), registry)
            }
        }
    }

    private func push(_ text: String, as name: String, to registry: RegistryFixture, padding: Int = 0) throws {
        let layout = try ImageLayout(text, padding: padding)
        defer { layout.remove() }
        try registry.push(layout.directory, as: name)
    }

    private func importImage(_ name: String, into service: ImageService) async throws -> String {
        _ = try await service.importRootFileSystem(
            RootFileSystemArchive.stream(try RootFileSystemArchive.busybox()), reference: name, changes: [])
        return try await service.resolve(name).id
    }

    private func ensure(_ name: String, _ service: ImageService) async throws -> String {
        try await service.ensure(name, registryAuth: nil)
        return try await service.resolve(name).id
    }

    private func collector(
        _ service: ImageService, percent: UInt64, inUse: Set<String> = []
    ) -> ImageCollector {
        var policy = ImageCollectionPolicy()
        policy.minimumAge = .zero
        return ImageCollector(
            images: service, policy: policy, disk: { DiskUsage(usedBytes: percent, availableBytes: 100 - percent) },
            imagesInUse: { inUse })
    }

    @Test func `a task follows a moved tag and falls back to the local image`() async throws {
        try await withService { service, registry in
            let name = "\(registry.host)/app:1"
            let imported = try await importImage(name, into: service)
            #expect(try await ensure(name, service) == imported)
            try push("one", as: "app:1", to: registry)
            var settings = RegistrySettings()
            settings.prefersOfflineImages = true
            let offline = ImageService(client: service.client, logger: Logger(label: "test"), settings: settings)
            #expect(try await ensure(name, offline) == imported)
            let first = try await ensure(name, service)
            #expect(first != imported)
            // The imported image exists nowhere else, so it stays without a tag.
            #expect(try await service.resolve(imported).name == imported)
            let layout = try ImageLayout("two")
            defer { layout.remove() }
            try registry.push(layout.directory, as: "app:1")
            let layer = registry.blob(layout.layers[1])
            try Shell.run("mv \(layer) \(layer).away")
            #expect(try await ensure(name, service) == first)
            try Shell.run("mv \(layer).away \(layer)")
            #expect(try await ![imported, first].contains(ensure(name, service)))
        }
    }

    @Test func `collection removes what nobody wants, and what can be pulled again`() async throws {
        try await withService { service, registry in
            var ids: [String: String] = [:]
            for name in ["unused", "running", "expired", "retagged", "named", "moved", "by-id", "by-hand"] {
                try push(name, as: name, to: registry)
                ids[name] = try await ensure("\(registry.host)/\(name)", service)
            }
            for try await _ in service.pull("\(registry.host)/by-hand", registryAuth: nil) {}
            ids["imported"] = try await importImage("\(registry.host)/unused:local", into: service)
            try await service.tag("\(registry.host)/retagged", as: "\(registry.host)/retagged:mine")
            try push("newer", as: "moved", to: registry)
            for name in ["expired", "named", "by-hand"] {
                try FileManager.default.removeItem(atPath: registry.storage + "/repositories/" + name)
            }
            let inUse: Set = [try #require(ids["running"])]
            func removed(percent: UInt64, named: [String]?) async throws -> [String] {
                await service.setPeers(Services(named: named))
                await collector(service, percent: percent, inUse: inUse).collect(untilLowThreshold: true)
                let left = Set(try await service.list().map(\.id))
                return ids.filter { !left.contains($0.value) }.map(\.key).sorted()
            }
            let shortID = String(try #require(ids["by-id"]).dropFirst(7).prefix(12))
            let named = ["\(registry.host)/named", "\(registry.host)/moved", shortID]
            #expect(try await removed(percent: 80, named: []) == [])
            #expect(try await removed(percent: 90, named: named) == ["expired", "unused"])
            #expect(try await removed(percent: 90, named: nil) == ["by-id", "expired", "unused"])
            #expect(try await removed(percent: 90, named: []) == ["by-id", "expired", "moved", "named", "unused"])
        }
    }

    @Test func `a pull that fills the disk removes unused images and succeeds`() async throws {
        let base = try Shell.run("mktemp -d /tmp/swarm-full-XXXXXX")
        try Shell.run("mkdir \(base)/data && mount -t tmpfs -o size=64m tmpfs \(base)/data")
        defer { _ = try? Shell.run("umount -l \(base)/data; rm -rf \(base)") }
        let logger = Logger(label: "test")
        let supervisor = ContainerdSupervisor(
            dataDirectory: base + "/data", runDirectory: base + "/run", logger: logger)
        try await supervisor.start()
        let client = try ContainerdClient(socket: supervisor.socket)
        let service = ImageService(client: client, logger: logger)
        let collector = collector(service, percent: 0)
        await service.onFullDisk { await collector.collect(untilLowThreshold: false) > 0 }
        await #expect(throws: Never.self) {
            try await RegistryFixture.with(.none) { registry in
                for name in ["first", "second"] { try push(name, as: name, to: registry, padding: 4 << 20) }
                _ = try await ensure("\(registry.host)/first", service)
                let used = try #require(ImageCollector.usage(of: base + "/data")).usedBytes
                try Shell.run("mount -o remount,size=\(used + (2 << 20)) \(base)/data")
                let second = try await ensure("\(registry.host)/second", service)
                #expect(Set(try await service.list().map(\.id)) == [second])
            }
        }
        client.shutdown()
        await supervisor.stop(everything: true)
    }
}
