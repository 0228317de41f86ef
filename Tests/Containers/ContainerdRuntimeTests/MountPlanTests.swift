import Ports
import SwarmCore
import SwarmModel
import Testing

@testable import ContainerdRuntime

@Suite struct MountPlanTests {
    @Test(arguments: ["/db", "/db/", "//db", "/x/../db/."], ["/db", "/db/", "db"])
    func `a mount replaces the image's volume however each is spelled`(target: String, volume: String) throws {
        let mounts = try MountPlan.mounts(requested: [Mount(source: "data", target: target)], imageVolumes: [volume])
        #expect(mounts == [Mount(source: "data", target: "/db")])
    }

    @Test func `two spellings of an image's volume give one volume`() throws {
        #expect(try MountPlan.mounts(requested: [], imageVolumes: ["/db/", "/db"]).map(\.target) == ["/db"])
    }

    @Test func `a secret replaces the image's volume`() throws {
        #expect(try MountPlan.mounts(requested: [], imageVolumes: ["/etc/a.crt"], files: ["/etc//a.crt"]).isEmpty)
    }

    @Test func `an image's volume is a subdirectory only of a mount that keeps a task's files`() throws {
        var spec = ContainerSpec()
        spec.mounts = [
            Mount(source: "data", target: "/a"), Mount(type: "tmpfs", target: "/a/t"),
            Mount(type: "bind", source: "/srv", target: "/b"), Mount(source: "data", target: "/r", readOnly: true),
        ]
        let request = ContainerRequest(id: "c", name: "c", image: "i", spec: spec)
        let planned = try MountPlan.mounts(
            requested: spec.mounts ?? [],
            imageVolumes: ["/a/x", "/a/x/y", "/a/t/x", "/ab", "/ab/x", "/b/x", "/b/old", "/b/old/x", "/r/x"])
        #expect(
            MountPlan.subdirectories(among: planned, of: request, claimed: ["/b/old"])
                == ["/a/x": "/a", "/a/x/y": "/a", "/b/x": "/b"])
    }

    @Test func `two mounts at one path are rejected`() {
        let error = #expect(throws: SwarmError.self) {
            try MountPlan.mounts(requested: [Mount(target: "/db"), Mount(target: "/db/")], imageVolumes: [])
        }
        #expect(error?.message == "Duplicate mount point: /db")
    }

    @Test func `mounts are ordered by depth and replace the system's`() {
        var builder = SpecificationTests.builder(ContainerSpec(args: ["x"]))
        builder.taskMounts = ["/a/b/c", "/etc", "/dev", "/a"].map { .init(destination: $0) }
        #expect(
            builder.mounts().map(\.destination) == [
                "/proc", "/sys", "/sys/fs/cgroup", "/etc", "/dev", "/a", "/etc/hostname", "/etc/hosts", "/a/b/c",
            ])
    }

    @Test func `an anonymous volume covers another mount only if its path lies below that one`() {
        let mounts = ["/run/app", "/app", "/app/modules", "/var/run/app"].map {
            OCISpecification.Mount(destination: $0)
        }
        let ordered = MountPlan.ordered(system: [], others: mounts, anonymous: ["/app/modules", "/var/run/app"])
        #expect(ordered.map(\.destination) == ["/var/run/app", "/app", "/run/app", "/app/modules"])
    }

    @Test func `a shared bind mount makes the root shared`() throws {
        var builder = SpecificationTests.builder(ContainerSpec(args: ["x"]))
        #expect(try builder.build().linux.rootfsPropagation == nil)
        builder.taskMounts = [.init(destination: "/m", type: "bind", source: "/m", options: ["rbind", "rshared"])]
        #expect(try builder.build().linux.rootfsPropagation == "shared")
    }
}

@Suite struct NetworkShareTests {
    private static func volume(_ type: String, _ device: String, _ options: String) throws -> LocalVolumeOptions {
        try #require(try LocalVolumeOptions(["type": type, "device": device, "o": options], volume: "v"))
    }

    @Test(arguments: [
        ("nfs", ":/data", "addr=nas,soft", ":/data addr=192.0.2.7,soft"),
        ("nfs4", ":/data", "clientaddr=nas,addr=[2001:db8::1]", ":/data clientaddr=nas,addr=2001:db8::1"),
        ("nfs", "nas:/data", "", "nas:/data addr=192.0.2.7"),
        ("cifs", "//nas/a share", "password=x,,addr=nas", "//192.0.2.7/a share password=x,,addr=nas"),
        ("cifs", "//nas/share", "addr=nas", "//nas/share addr=192.0.2.7"),
        ("tmpfs", "tmpfs", "addr=nas", "tmpfs addr=nas"),
    ])
    func `server names are resolved`(type: String, device: String, options: String, expected: String) throws {
        let result = try NetworkShare.resolved(Self.volume(type, device, options)) { $0 == "nas" ? "192.0.2.7" : $0 }
        #expect(result.device + " " + result.options == expected)
    }

    @Test func `the host's resolver prefers IPv4 and keeps addresses`() throws {
        #expect(try NetworkShare.address(of: "localhost") == "127.0.0.1")
        #expect(try NetworkShare.address(of: "::1") == "::1")
    }

    @Test func `a password reaches the kernel whole, even with commas and flag names in it`() throws {
        let parsed = try Self.volume("cifs", "//nas/share", "password=a,,ro,vers=3").parsed
        #expect(parsed.flags == 0 && parsed.data == "password=a,,ro,vers=3")
    }

    @Test(arguments: [("//localhost/share", "password=made-up,,word"), ("//anna:made-up-word@localhost/share", "")])
    func `a failed mount does not show the password`(device: String, options: String) throws {
        let volume = try Self.volume("cifs", device, options)
        // The mount point does not exist, so the kernel contacts no server.
        let error = try #require(throws: SwarmError.self) { try volume.mount(on: "/nonexistent/_data") }
        #expect(error.message.contains("error while mounting volume '/nonexistent/_data'"))
        #expect(!error.description.contains("made-up") && !error.description.contains(",word"))
    }
}
