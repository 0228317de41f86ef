import Logging
import Ports
import SwarmCore
import SwarmModel
import Testing

@testable import ContainerdRuntime

@Suite struct MountFindingTests {
    private static let table = NodeMounts(
        """
        2 1 0:2 / /proc rw - proc proc rw
        1 0 8:1 / / rw shared:1 - ext4 /dev/sda1 rw
        3 1 0:3 / /mnt/the\\040nas rw - nfs4 nas:/ rw
        4 1 8:2 / /tmp/disk rw - tmpfs tmpfs rw
        5 1 8:3 / /srv/hidden rw - xfs /dev/sdb rw
        6 1 0:4 / /srv rw - fuse.glusterfs g:/v rw
        7 1 8:4 / /usr/db rw - xfs /dev/sdc rw
        """)

    private let scratch: ScratchDirectory
    private let volumes: LocalVolumes

    init() throws {
        scratch = try ScratchDirectory()
        volumes = LocalVolumes(directory: scratch.path, logger: Logger(label: "test"))
    }

    private func record(_ mounts: [ContainerMount] = []) -> ContainerRecord {
        var record = ContainerRecord(
            id: "c", name: "db.1.t", image: "i", imageID: "old", labels: ["com.docker.swarm.task.id": "t"],
            arguments: [], environment: [], stopSignal: "SIGTERM", createdAt: Timestamp(nanoseconds: 1),
            spec: ContainerSpec())
        record.mounts = mounts
        return record
    }

    @Test func `the mount table decides, and no link on a server is read`() {
        let table: NodeMounts = Self.table
        #expect(["/srv/hidden/a", "/proc/1", "/x"].map { table.mount(of: $0)?.id } == [6, 2, 1])
        #expect(["/tmp/a", "/tmp/disk/a", "/tmpx"].map(table.isTemporary) == [true, false, false])
        var read: [String] = []
        let path: String = table.resolve("/opt/link/a") { path in
            read.append(path)
            return path == "/opt/link" ? "../mnt/the nas" : nil
        }
        #expect(path == "/mnt/the nas/a" && !read.contains { $0.hasPrefix("/mnt/") })
    }

    @Test func `only the mounts that may hold data have findings`() throws {
        let bind: [String: String] = ["type": "none", "o": "bind", "device": "/usr"]
        try volumes.make("bound", VolumeRecord(labels: [:], options: bind), LocalVolumeOptions(bind, volume: "bound"))
        let binds: [ContainerMount] = ["/usr", "/srv/a", "/tmp/a", "/var/log", "/dev/null"].map {
            ContainerMount(type: "bind", source: $0, destination: "/host" + $0, isWritable: true)
        }
        let others: [ContainerMount] = ["bound", "named", "own", "tmp"].map {
            ContainerMount(type: "volume", name: $0, source: "/v", destination: "/" + $0, isWritable: true)
        }
        var task: ContainerRecord = record(binds + others)
        task.anonymousVolumes = ["own", "tmp"]
        var places = MountPlaces(volumes: volumes, table: Self.table)
        let history: MountHistory? = places.history(of: task, imageVolumes: [])
        #expect(
            history?.reported.map { "\($0.place) \($0.source)" }
                == ["disk /usr", "disk bound", "unnamed own", "server /srv/a"])
        #expect(history?.innerDisks["/bound"] == ["/db"])
    }

    @Test(arguments: [
        ("true", false), ("chmod 600 a/old", false), ("mkdir a/other", false), ("mkdir new", true),
        ("echo >>a/old", true), ("rm b/old", true),
    ])
    func `a search finds what a task has changed`(command: String, isChanged: Bool) {
        scratch.shell("mkdir a b; touch a/old b/old; touch -d tomorrow a/future")
        var search = ChangeSearch(
            since: ContainerdRuntimeService.wallTime(), limit: 10, countsStatusChanges: false, countsDirectories: true,
            covered: ["/a/other"])
        scratch.shell("sleep 0.03; " + command)
        #expect(search.run(in: scratch.path) == (isChanged ? .changed : .unchanged))
        search.limit = 1
        #expect(isChanged || search.run(in: scratch.path) == .unfinished)
    }

    @Test func `a removed task's volume stays if it was written, or may have been`() {
        var task: ContainerRecord = record()
        let finding = MountFinding(path: "/data", place: .unnamed, source: "v")
        task.mountHistory = MountHistory(findings: [finding], since: task.createdAt)
        #expect(task.keptKind(of: "v") == .data)
        task.mountHistory?.isFinal = true
        #expect(task.keptKind(of: "v") == nil)
        task.mountHistory?.findings[0].isWritten = true
        task.mountHistory?.findings[0].files = .redis
        #expect(task.keptKind(of: "v") == .data)
        task.mountHistory?.findings[0].server = .redis
        #expect(task.keptKind(of: "v") == .cache)
        task.isJob = true
        #expect(task.keptKind(of: "v") == nil)
    }

    @Test func `a new image fills a volume again only if the data is mounted below it`() throws {
        try volumes.make("v", VolumeRecord(labels: [SlotLabels.image: "old"], options: [:]), nil)
        func replaces(_ image: String, _ mount: Mount) -> Bool {
            VolumeRefill(volumes: volumes, imageID: image, mounts: [mount]).replaces("v", at: "/html")
        }
        let content = Mount(source: "content", target: "/html/content")
        let file = Mount(type: "bind", source: scratch.path + "/v/volume.json", target: "/html/config")
        #expect(replaces("new", content) && !replaces("old", content) && !replaces("new", file))
        #expect(!replaces("new", Mount(type: "tmpfs", target: "/html/cache")))
        scratch.shell("cd v/_data; mkdir base global; touch PG_VERSION")
        #expect(!replaces("new", content))
    }

    @Test func `a subdirectory gets the image's files and modes, and follows no link`() {
        scratch.shell("mkdir -p image/m/a/b image/m/link/b mount outside; chmod 750 image/m/a; chmod 700 image/m/a/b")
        scratch.shell("touch image/m/a/b/file image/m/link/b/file; ln -s ../outside mount/link")
        let volume = VolumePreparation(name: "v", path: scratch.path + "/mount", logger: volumes.logger)
        for target in ["/m/a/b", "/m/link/b"] {
            let seed = VolumePreparation.Seed(
                layers: [scratch.path + "/image"], overlayOptions: "", mountPoint: "", target: target)
            #expect(throws: Never.self) { try volume.seedSubdirectory(from: seed, in: "/m") }
        }
        #expect(scratch.shell("stat -c %a mount/a mount/a/b; ls mount/a/b; ls outside") == "750 700 file")
    }
}
