import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@Suite struct DataGateTests {
    private static let files: String = "/var/lib/postgresql/data"
    private var swarm = PlacementSwarm(nodes: 3, onLoss: .wait)

    private static func postgres(on volume: String?, at path: String = files) -> (inout ServiceSpec) -> Void {
        { spec in
            spec.taskTemplate.containerSpec?.image = "postgres:17"
            spec.taskTemplate.containerSpec?.mounts = volume.map { [Mount(type: "volume", source: $0, target: path)] }
        }
    }

    private func refusal(
        _ name: String, _ consent: DataConsent? = nil, given contents: VolumeContents = VolumeContents(),
        _ change: (inout ServiceSpec) -> Void
    ) throws -> String? {
        var service: Service = try swarm.service(name)
        change(&service.spec)
        let request = ControlRequest.updateService(
            id: service.id, version: service.version.index, service.spec, .init())
        return DataGate(request, consent: consent, as: .daemon, in: swarm.store).refusal(given: contents)
    }

    private mutating func find(_ place: MountFinding.Place, at path: String, of name: String, _ files: Database? = nil)
        throws
    {
        var finding = MountFinding(path: path, place: place, source: place == .disk ? "/srv/a" : "3f2a")
        finding.isWritten = true
        finding.files = files
        try swarm.change(try swarm.task(name)) { task in
            task.status.containerStatus = ContainerStatus(containerID: "c", pid: 1, exitCode: 0)
            task.status.imageVolumes = place == .unnamed ? [path] : nil
            task.status.mounts = [finding]
        }
    }

    @Test mutating func `a database gets an empty volume only with consent that names its own`() throws {
        try swarm.create("db", 1) { Self.postgres(on: "data")(&$0) }
        let changes = [Self.postgres(on: "new"), Self.postgres(on: nil), Self.postgres(on: "data", at: "/var/lib")]
        for change in changes {
            #expect(try refusal("db", nil, change)?.contains("com.swarmd.accept-data-loss=data") == true)
            #expect(try refusal("db", .accept, change) == nil)
        }
        for (value, isAccepted) in [("data", true), ("old, data", true), ("old", false), ("true", false)] {
            let text: String? = try refusal("db") { spec in
                Self.postgres(on: "new")(&spec)
                spec.labels = [DataConsent.label: value]
            }
            #expect((text == nil) == isAccepted)
        }
        #expect(try refusal("db", .refuse) { $0.taskTemplate.containerSpec?.image = "postgres:17.1" } == nil)
    }

    @Test(arguments: [
        ("postgres:17", "/var/lib/postgres", "TZ=UTC", true), ("postgres:18", files, "", true),
        ("postgres:17", files, "PGDATA=\(files)/pgdata", true), ("postgres:17", files, "PGDATA=\(files)", false),
        ("postgres:17", "/pg", "PGDATA=/pg", false), ("postgres:17", "/pg", "PGDATA=/pg/data", true),
        ("postgres:17.2-alpine", files, "TZ=UTC", false), ("postgres", files, "", false),
        ("bitnami/postgresql:17", "/bitnami/postgresql/data", "", false),
    ])
    mutating func `a server must find its files`(image: String, path: String, variable: String, isRefused: Bool) throws
    {
        try swarm.create("db", 1) { Self.postgres(on: "data")(&$0) }
        try swarm.find(.volume, "data", at: Self.files, in: swarm.task("db"), server: .postgres)
        let text: String? = try refusal("db") { spec in
            Self.postgres(on: "data", at: path)(&spec)
            spec.taskTemplate.containerSpec?.image = image
            spec.taskTemplate.containerSpec?.env = [variable]
        }
        #expect((text != nil) == isRefused)
    }

    @Test mutating func `a recreated server must mount its volume where it had it`() throws {
        try swarm.create("db", 1) { Self.postgres(on: "data")(&$0) }
        try swarm.find(.volume, "data", at: Self.files, in: swarm.task("db"), server: .postgres)
        var spec: ServiceSpec = try swarm.service("db").spec
        try swarm.submit(.removeService(id: try swarm.service("db").id))
        for (path, isRefused) in [(Self.files, false), ("/var/lib/postgres", true)] {
            Self.postgres(on: "data", at: path)(&spec)
            let gate = DataGate(.createService(spec, registryAuth: nil), consent: nil, as: .daemon, in: swarm.store)
            #expect((gate.refusal(given: VolumeContents()) != nil) == isRefused)
        }
    }

    @Test mutating func `a volume with data may take the place of another, and any may take an empty one's`() throws {
        try swarm.create("db", 1) { Self.postgres(on: "data")(&$0) }
        var filled = VolumeContents()
        filled.filled = ["new"]
        var empty = VolumeContents()
        empty.empty = ["data"]
        for contents in [filled, empty] { #expect(try refusal("db", given: contents, Self.postgres(on: "new")) == nil) }
        try swarm.update("db", Self.postgres(on: "new"))
        #expect(try refusal("db", .refuse, Self.postgres(on: "data")) == nil)
    }

    @Test mutating func `other programs and caches are refused only for a client that asks`() throws {
        try swarm.create("web", 1) { $0.mount("uploads") }
        try swarm.create("cache", 1) { $0.taskTemplate.containerSpec?.image = "redis" }
        try swarm.create("db", 1) { Self.postgres(on: nil)(&$0) }
        try find(.unnamed, at: "/data", of: "cache", .redis)
        try find(.unnamed, at: Self.files, of: "db", .postgres)
        let changes: [(String, (inout ServiceSpec) -> Void)] = [
            ("web", { $0.mount("other") }),
            (
                "cache",
                { $0.taskTemplate.containerSpec?.mounts = [Mount(type: "volume", source: "c", target: "/data")] }
            ),
        ]
        for (name, change) in changes {
            #expect(try refusal(name, nil, change) == nil && refusal(name, .refuse, change) != nil)
        }
        #expect(try refusal("db", nil, Self.postgres(on: "data"))?.contains("=" + Self.files) == true)
    }

    @Test mutating func `a folder counts once a task has written to it, under any name`() throws {
        func bind(_ source: String, _ target: String = "/app/db") -> (inout ServiceSpec) -> Void {
            { $0.taskTemplate.containerSpec?.mounts = [Mount(type: "bind", source: source, target: target)] }
        }
        try swarm.create("app", 1) { bind("/srv/a/db")(&$0) }
        #expect(try refusal("app", .refuse, bind("/srv/b")) == nil)
        try find(.disk, at: "/app/db", of: "app")
        #expect(try refusal("app", .refuse, bind("/srv/b"))?.contains("=/srv/a/db") == true)
        #expect(try refusal("app", .refuse, bind("/srv/a/", "/app")) == nil)
    }

    @Test mutating func `replicas share a volume, and a split is grave if another service uses it`() throws {
        func spread(_ spec: inout ServiceSpec) {
            spec.scale(to: 3)
            spec.set("volume.per-node", "true")
        }
        try swarm.create("web", 1) { $0.mount("uploads") }
        #expect(try refusal("web", .refuse) { $0.scale(to: 3) } == nil)
        #expect(try refusal("web", nil, spread) == nil && refusal("web", .refuse, spread) != nil)
        try swarm.create("worker", 1) { $0.mount("uploads") }
        #expect(try refusal("web", nil, spread)?.contains("service worker uses") == true)
    }

    @Test mutating func `a database that is created again must get its volume`() throws {
        try swarm.create("db", 1) { Self.postgres(on: "data")(&$0) }
        var spec: ServiceSpec = try swarm.service("db").spec
        var draft = StoreDraft(swarm.store, maximumActions: .max)
        var record: TrackedVolume = try swarm.volume()
        record.database = .postgres
        draft.put(record)
        swarm.commit(draft.actions)
        try swarm.submit(.removeService(id: try swarm.service("db").id))
        for (name, volume, isRefused) in [("db", "data", false), ("db", "new", true), ("other", "new", false)] {
            spec.name = name
            Self.postgres(on: volume)(&spec)
            let gate = DataGate(.createService(spec, registryAuth: nil), consent: nil, as: .daemon, in: swarm.store)
            #expect((gate.refusal(given: VolumeContents()) != nil) == isRefused)
        }
    }

    @Test mutating func `a task waits for a volume that a migration expects`() throws {
        try swarm.submit(.noteCandidates(volume: "data", nodes: [], stack: nil))
        try swarm.create("db", 1) { $0.mount("data") }
        #expect(swarm.nodes("db") == ["-"])
        try swarm.submit(.adopt(volume: "data", node: "n2", stack: nil))
        #expect(swarm.nodes("db") == ["n2"])
    }
}
