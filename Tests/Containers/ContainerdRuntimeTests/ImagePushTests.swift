import Glibc
import Logging
import Ports
import SwarmCore
import Testing

@testable import ContainerdRuntime

/// Images to Debian's docker-registry, and back from it into another containerd.
@Suite(.serialized, .enabled(if: getuid() == 0 && RegistryFixture.isInstalled, "needs root and docker-registry"))
struct ImagePushTests {
    private static func withService(_ body: (ImageService) async throws -> Void) async throws {
        try await withContainerd { supervisor, _ in
            let client = try ContainerdClient(socket: supervisor.socket)
            defer { client.shutdown() }
            try await body(
                ImageService(client: client, logger: Logger(label: "test"), settings: try ImageService.settings()))
        }
    }

    private static func push(
        _ service: ImageService, _ reference: String, auth: String? = nil
    ) async throws -> [ImageProgress] {
        var steps: [ImageProgress] = []
        for try await step in service.push(reference, registryAuth: auth) { steps.append(step) }
        return steps
    }

    @Test func `a pushed image comes back by its digest, and what the registry has is not sent again`() async throws {
        try await RegistryFixture.with(.none) { registry in
            var pinned = ""
            try await Self.withService { service in
                let name = "\(registry.host)/team/app"
                _ = try await service.importRootFileSystem(
                    RootFileSystemArchive.stream(try RootFileSystemArchive.busybox()), reference: name + ":1",
                    changes: ["CMD [\"sh\"]"])
                try await service.tag(name + ":1", as: name + ":2")
                let first = try await Self.push(service, name + ":1")
                let pushed = try #require(first.last?.pushed)
                #expect(first.first?.status == "The push refers to repository [\(name)]")
                #expect(first.contains { $0.status == "Pushed" })
                #expect(first.contains { ($0.current ?? 0) > 0 && $0.status == "Pushing" })
                #expect(
                    first.dropLast().last?.status == "1: digest: \(pushed.digest) size: \(pushed.sizeBytes)")
                #expect(pushed.tag == "1")
                // Without a tag: all of them.
                let rest = try await Self.push(service, name)
                #expect(rest.compactMap(\.pushed?.tag) == ["1", "2"])
                #expect(rest.contains { $0.status == "Layer already exists" })
                #expect(!rest.contains { $0.status == "Pushed" })
                pinned = name + "@" + pushed.digest
                #expect(try await service.resolve(pinned).configuration.cmd == ["sh"])
            }
            try await Self.withService { service in
                for try await _ in service.pull(pinned, registryAuth: nil) {}
                let image = try await service.resolve(pinned)
                #expect(image.configuration.cmd == ["sh"])
                #expect(image.sizeBytes > 1_000_000)
            }
        }
    }

    @Test func `a registry with passwords takes images from those it knows`() async throws {
        try await RegistryFixture.with(.passwords) { registry in
            try await Self.withService { service in
                let name = "\(registry.host)/app:1"
                _ = try await service.importRootFileSystem(
                    RootFileSystemArchive.stream(try RootFileSystemArchive.busybox()), reference: name, changes: [])
                let refusal = await #expect(throws: SwarmError.self) { _ = try await Self.push(service, name) }
                #expect(refusal?.code == .unauthenticated)
                #expect(refusal?.message.hasPrefix("push access denied for ") == true)
                let login = "{\"username\":\"\(RegistryFixture.user)\",\"password\":\"\(RegistryFixture.password)\"}"
                let header = try Shell.run("printf %s '\(login)' | base64 -w0")
                #expect(try await Self.push(service, name, auth: header).last?.pushed?.tag == "1")
            }
        }
    }

    @Test func `what is not here is not pushed`() async throws {
        try await Self.withService { service in
            _ = try await service.importRootFileSystem(
                RootFileSystemArchive.stream(try RootFileSystemArchive.busybox()), reference: "127.0.0.1:1/app:1",
                changes: [])
            let tag = await #expect(throws: SwarmError.self) {
                _ = try await Self.push(service, "127.0.0.1:1/app:2")
            }
            #expect(tag?.message == "tag does not exist: 127.0.0.1:1/app:2")
            let name = await #expect(throws: SwarmError.self) { _ = try await Self.push(service, "nosuch:1") }
            #expect(name?.message == "An image does not exist locally with the tag: nosuch")
        }
    }
}
