import Glibc
import HostSystem
import Logging
import Ports
import SwarmCore
import SwarmModel
import Testing

@testable import ContainerdRuntime

@Suite(.enabled(if: getuid() == 0 && RegistryFixture.isInstalled, "needs root and docker-registry"))
struct PullShareTests {
    @Test func `a stack whose downloads hang is told that it waits, and holds up no other stack`() async throws {
        let layout = try ImageLayout("wanted", .none, padding: 4 << 20)
        defer { layout.remove() }
        try await RegistryFixture.with(.none) { registry in
            try registry.push(layout.directory, as: "wanted")
            try await withContainerd { supervisor, _ in
                let client = try ContainerdClient(socket: supervisor.socket)
                defer { client.shutdown() }
                let service = ImageService(client: client, logger: Logger(label: "test"))
                let (name, shop) = ("\(registry.host)/wanted", PoolOwner(stack: "shop"))
                let pool: AsyncPool = service.downloads
                let hanging = try (0..<pool.limits.share).map { _ in try pool.take(for: shop) }
                let waiting = PullOwner.local.withValue(shop) { service.pull(name, registryAuth: nil) }
                var steps = waiting.makeAsyncIterator()
                while try #require(try await steps.next()).status != "Waiting for other downloads" {}
                #expect(await service.pullTracker.progress(of: name)?.isWaiting == true)
                try await withThrowingTaskGroup(of: Void.self) { group in
                    for stack in ["bank", "blog", "wiki"] {
                        group.addTask {
                            try await PullOwner.run(for: PoolOwner(stack: stack)) { () throws(SwarmError) in
                                try await service.ensure(name, registryAuth: nil)
                            }
                        }
                    }
                    try await group.waitForAll()
                }
                for place in hanging { place.release() }
                while try await steps.next() != nil {}
                for image in try await service.list() { try await service.deleteRecord(image.name) }
                #expect(try await ImagePullTests.leftovers(service) == [])
            }
        }
    }
}
