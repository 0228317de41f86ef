import Glibc
import Ports
import SwarmCore
import SwarmModel
import Testing

@testable import ContainerdRuntime

@Suite(.serialized, .enabled(if: getuid() == 0, "needs root"), .timeLimit(.minutes(2))) struct VolumeTests {
    /// Runs `script` in `base` and commits the result as the image `name`.
    private static func build(
        _ name: String, from base: String, _ script: String, changes: [String] = [], _ runtime: ContainerdRuntimeService
    ) async throws {
        let builder = container(base, script + "; echo done", [])
        #expect(try await runtime.run(builder).errors == [])
        var commit = ImageCommit()
        (commit.reference, commit.changes) = (name, changes)
        _ = try await runtime.commit(builder.id, commit)
    }

    private static func container(_ image: String, _ script: String, _ mounts: [Mount]) -> ContainerRequest {
        var container = request(["sh", "-c", script]) { ($0.image, $0.mounts) = (image, mounts) }
        container.image = image
        return container
    }

    private static func output(
        _ image: String, _ script: String, _ mount: Mount, _ runtime: ContainerdRuntimeService
    ) async throws -> String {
        let asked = container(image, script, [mount])
        let result = try await runtime.run(asked)
        try await runtime.remove(asked.id, force: true)
        return (result.output + result.errors).joined(separator: " ")
    }

    private static func bind(_ name: String, to device: String, _ options: String = "bind") -> Mount {
        let driver = Driver(options: ["type": "none", "device": device, "o": options])
        return Mount(source: name, target: "/db", volumeOptions: VolumeOptions(driverConfig: driver))
    }

    @Test func `every empty volume is seeded with the image's merged layers and keeps what is written`() async throws {
        let scratch = try ScratchDirectory()
        scratch.shell("mkdir plain read-only")
        try await withRuntime { runtime, _ in
            try await Self.build("first", from: "busybox", "mkdir -p /db/gone; touch /db/gone/x /db/kept", runtime)
            try await Self.build(
                "second", from: "first", "rm -r /db/gone; chown 1000 /db; ln -s /db /link; ln -s /var /host",
                changes: ["VOLUME /db/"], runtime)
            func look(_ mount: Mount) async throws -> String {
                try await Self.output("second", "cd \(mount.mountPoint); stat -c %u .; ls -A", mount, runtime)
            }
            _ = try await runtime.createVolume("made", driver: nil, labels: [:])
            let noCopy = Mount(source: "made", target: "/db", volumeOptions: VolumeOptions(noCopy: true))
            #expect(try await look(noCopy) == "0")
            #expect(try await look(Mount(source: "made", target: "/db")) == "1000 kept")
            #expect(try await look(Self.bind("bound", to: scratch.path + "/plain")) == "1000 kept")
            #expect(try await look(Self.bind("frozen", to: scratch.path + "/read-only", "bind,ro")) == "0")
            // A link is resolved in the image. The image has no /var, but the host has.
            #expect(try await Self.output("second", "echo $(ls /var).", Mount(target: "/host"), runtime) == ".")

            _ = try await Self.output("second", "touch /db/rows; echo", Mount(source: "made", target: "//db"), runtime)
            #expect(try await look(Mount(source: "made", target: "/elsewhere")) == "1000 kept rows")

            try await withThrowingDiscardingTaskGroup { group in
                for _ in 0..<4 {
                    group.addTask {
                        let seen = try await Self.output(
                            "first", "ls -A /db", Mount(source: "new", target: "/db"), runtime)
                        #expect(seen == "gone kept")
                    }
                }
            }
        }
    }

    @Test func `a mounted volume stays mounted for a container that is being created`() async throws {
        let scratch = try ScratchDirectory()
        try await withRuntime { runtime, _ in
            let mount = Self.bind("share", to: scratch.path)
            let leaving = Self.container("busybox", "true", [mount])
            let coming = Self.container("busybox", "touch /db/row; echo done", [mount])
            try await runtime.create(leaving)
            await runtime.beginCreating(coming.id, with: "share")
            try await runtime.remove(leaving.id, force: true)
            let data = try await runtime.volume("share").mountpoint
            #expect(MountTable.contains(data))
            await runtime.endCreating(coming.id)
            _ = try await runtime.run(coming)
            try await runtime.remove(coming.id, force: true)
            #expect(!MountTable.contains(data))
            try await runtime.removeVolume("share", force: false)
            #expect(scratch.shell("ls") == "row")
        }
    }

    @Test func `unmounting a volume or a copied tree leaves the host's shared mounts alone`() async throws {
        let scratch = try ScratchDirectory()
        scratch.shell(
            """
            mkdir host; mount -t tmpfs --make-shared tmpfs host
            mkdir host/disk; mount -t tmpfs tmpfs host/disk; touch host/disk/file
            """)
        defer { scratch.shell("umount -l host") }
        try await withRuntime { runtime, _ in
            let source = scratch.path + "/host"
            let mounts = [Mount(type: "bind", source: source, target: "/m"), Self.bind("tree", to: source, "rbind")]
            var stopped = Self.container("busybox", "true", mounts)
            stopped.standalone = StandaloneContainer()
            try await runtime.create(stopped)
            _ = try await runtime.pathStatus(stopped.id, "/m/disk/file")
            #expect(scratch.shell("ls host/disk") == "file")
            try await runtime.remove(stopped.id, force: true)
            #expect(scratch.shell("ls host/disk") == "file")
        }
    }

    @Test func `an anonymous volume that covers a named one, from an earlier swarmd, is recognized`() {
        var record = ContainerRecord(
            id: "c", name: "c", image: "i", imageID: "i", labels: [:], arguments: [], environment: [],
            stopSignal: "SIGTERM", createdAt: .zero, spec: ContainerSpec())
        record.anonymousVolumes = ["covering", "cache"]
        record.mounts = [("data", "/db"), ("covering", "/db/"), ("cache", "/cache")].map {
            ContainerMount(type: "volume", name: $0, source: "", destination: $1, isWritable: true)
        }
        #expect(record.coveringVolumes == ["covering"])
    }
}

extension ContainerdRuntimeService {
    /// The state between the start of `create` and the container's record.
    fileprivate func beginCreating(_ id: String, with volume: String) { _ = table[id].beginCreation(volumes: [volume]) }
}
