import Archives
import Foundation
import Ports
import SwarmCore
import SwarmModel
import Testing

@testable import ContainerdRuntime

@Suite(.serialized, .enabled(if: getuid() == 0, "needs root"), .timeLimit(.minutes(2))) struct MountPointTests {
    private static func copy(_ entry: TarEntry, into id: String, _ runtime: ContainerdRuntimeService) async throws {
        let archive = RootFileSystemArchive.stream(try TarEncoder.header(entry) + TarEncoder.end)
        try await runtime.writeArchive(id, "/", options: ArchiveOptions(), archive)
    }

    private static func expectRefusal(
        of path: String, as kind: TarEntry.Kind = .file, in id: String, _ runtime: ContainerdRuntimeService
    ) async {
        var entry = TarEntry(name: path, kind: kind)
        if kind == .symbolicLink || kind == .hardLink { entry.target = "bin/busybox" }
        let error = await #expect(throws: SwarmError.self) { try await copy(entry, into: id, runtime) }
        #expect(error?.message.contains("has a mount there") == true, "\(path) as \(kind)")
    }

    @Test func `no kind of entry replaces a mount, in its own container or through a shared volume`() async throws {
        let scratch = try ScratchDirectory()
        scratch.shell("echo original >file")
        try await withRuntime { runtime, _ in
            let shared = Mount(source: "shared", target: "/shared")
            let bound = Mount(type: "bind", source: scratch.path + "/file", target: "/shared/file")
            let owner = request(["sleep", "100"]) { $0.mounts = [shared, bound, Mount(target: "/empty")] }
            let neighbour = request(["sleep", "100"]) { $0.mounts = [Mount(source: "shared", target: "/other")] }
            for container in [owner, neighbour] { try await runtime.create(container) }
            let table = "/proc/\(try await runtime.start(owner.id))/mounts"
            let before = try Shell.run("cat \(table)")
            for kind in [TarEntry.Kind.file, .folder, .symbolicLink, .hardLink] {
                await Self.expectRefusal(of: "shared/file", as: kind, in: owner.id, runtime)
            }
            for path in ["empty", "etc/hosts"] { await Self.expectRefusal(of: path, in: owner.id, runtime) }
            await Self.expectRefusal(of: "other/file", in: neighbour.id, runtime)
            for entry in [TarEntry(name: "empty", kind: .folder), TarEntry(name: "empty/file", kind: .file)] {
                try await Self.copy(entry, into: owner.id, runtime)
            }
            #expect(try Shell.run("cat \(table)") == before)
        }
    }

    @Test func `a copy into a stopped container is refused where its start would cover it`() async throws {
        let scratch = try ScratchDirectory()
        scratch.shell("echo original >file")
        try await withRuntime { runtime, _ in
            var stopped = request(["true"]) {
                $0.mounts = [Mount(type: "bind", source: scratch.path + "/file", target: "/new/folder/file")]
            }
            stopped.standalone = StandaloneContainer()
            try await runtime.create(stopped)
            for path in ["new/folder/file", "etc/hosts"] { await Self.expectRefusal(of: path, in: stopped.id, runtime) }
            try await Self.copy(TarEntry(name: "new/file", kind: .file), into: stopped.id, runtime)
        }
    }

    @Test func `a read-only volume gets the mount points inside it, and a read-only host folder says what it lacks`()
        async throws
    {
        let scratch = try ScratchDirectory()
        scratch.shell("echo original >file; mkdir folder")
        func container(_ outer: Mount) -> ContainerRequest {
            var outer = outer
            outer.readOnly = true
            let file = Mount(type: "bind", source: scratch.path + "/file", target: "/conf/a/file")
            return request(["sh", "-c", "cat /conf/a/file; touch /conf/b/x && ! touch /conf/x && echo mounted"]) {
                $0.mounts = [outer, file, Mount(type: "tmpfs", target: "/conf/b")]
            }
        }
        try await withRuntime { runtime, _ in
            let inVolume = try await runtime.run(container(Mount(source: "conf", target: "/conf")))
            #expect(inVolume.output == ["original", "mounted"])
            let later = request(["ls", "/etc/passwd"]) { $0.mounts = [Mount(source: "conf", target: "/etc")] }
            #expect(try await runtime.run(later).output == ["/etc/passwd"])
            let folder = Mount(type: "bind", source: scratch.path + "/folder", target: "/conf")
            let error = await #expect(throws: SwarmError.self) { _ = try await runtime.run(container(folder)) }
            #expect(error?.message.contains("inside the read-only host folder") == true)
            #expect(scratch.shell("ls folder; mkdir folder/a folder/b; touch folder/a/file") == "")
            #expect(try await runtime.run(container(folder)).output == ["original", "mounted"])
        }
    }
}
