import Allocation
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@testable import VolumeEngines

/// An admin has set up `db`, which keeps two snapshots. The leader is real, and the test plays the node.
@Suite struct BackupPaceTests {
    private var store = ObjectStore()
    /// 30 s after a full hour.
    private var time = Timestamp(nanoseconds: 1_800_000_030_000_000_000)
    private var generator = SeededGenerator(seed: 1)
    private var repository: [ResticSnapshot] = []
    private var ids: [String] { repository.map(\.id) }

    init() throws {
        var node = Node(id: "n", spec: NodeSpec(role: "manager", availability: "active"))
        (node.status.state, node.description.featureLevel) = ("ready", .newest)
        commit([.create(.cluster(Cluster(id: "a"))), .create(.node(node))])
        try submit(.resource(.create(CustomResourceSpec(name: "near", BackupTarget(address: "/b", password: "p")))))
        try submit(LeaderCommand.volume(.track(volume: "rows", node: "n", stack: nil)).request())
    }

    @Test(arguments: ["@every 1m", "1,2,3 * * * *"], [false, true])
    mutating func `a deployer's faster schedule removes nothing sooner`(schedule: String, recreates: Bool) throws {
        try deploy("@hourly", as: .admin)
        try wait(minutes: 120)
        let earlier: [String] = ids
        try #require(earlier.count == 2)
        if recreates { try submit(.removeService(id: try #require(store.services.named("db")).id), as: .deployer) }
        #expect(try deploy(schedule, as: .deployer).contains("confirm-retention rows"))
        try wait(minutes: 50)
        #expect(ids.prefix(2) == earlier[...] && ids.count == 4)
        // The confirmed schedule would have made a backup by now.
        try wait(minutes: 20)
        #expect(ids.first == earlier.last && ids.count <= 4)
        try submit(LeaderCommand.volume(.confirmRetention(volume: "rows")).request(), as: .operator)
        try wait(minutes: 55)
        #expect(ids.count == 2 && ids.first != earlier.last)
    }

    @Test mutating func `shifting a schedule gains no backup that counts`() throws {
        try deploy("@hourly", as: .admin)
        try wait(minutes: 120)
        let earlier: [String] = ids
        for minute in 1...5 {
            #expect(try !deploy("\(minute) * * * *", as: .deployer).contains("confirm-retention"))
            try wait(minutes: 1)
        }
        #expect(ids.prefix(2) == earlier[...] && ids.count == 4)
        try wait(minutes: 125)
        #expect(ids.count == 2 && !earlier.contains(where: ids.contains))
    }

    @Test mutating func `an operator's faster schedule applies at once`() throws {
        try deploy("@hourly", as: .deployer)
        try wait(minutes: 120)
        let earlier: [String] = ids
        #expect(try deploy("@every 1m", as: .operator).contains("sooner than before"))
        try wait(minutes: 2)
        #expect(ids.count == 2 && !earlier.contains(where: ids.contains))
    }

    @Test mutating func `one of a deployer's requests counts in a day, and each of an operator's`() throws {
        try deploy(nil, as: .deployer)
        try request(2, as: .operator)
        let earlier: [String] = ids
        try request(5, as: .deployer)
        #expect(ids.prefix(2) == earlier[...] && ids.count == 4)
        time = time + .seconds(24 * 3600)
        try request(5, as: .deployer)
        #expect(ids.first == earlier.last && ids.count == 4)
        try request(2, as: .operator)
        #expect(ids.count == 2)
    }

    @Test func `a series that a full list has dropped needs a confirmation`() {
        var record = TrackedVolume(name: "rows", stack: nil, copy: VolumeCopy(id: "c"), origin: nil)
        let all = (0...TrackedVolume.maximumListLength).map {
            BackupSeries(service: "s\($0)", isScheduled: true, target: "near")
        }
        for series in all { _ = record[series].beginBackup(asking: BackupRetention("9")) }
        #expect(record[all[0]].isShortened(by: BackupRetention("1")))
    }

    @discardableResult private mutating func deploy(_ schedule: String?, as role: Role) throws -> String {
        var spec = ServiceSpec(name: "db", mode: ServiceMode(replicated: ReplicatedMode(replicas: 0)))
        spec.taskTemplate.containerSpec = ContainerSpec(image: "v")
        spec.taskTemplate.containerSpec?.mounts = [Mount(type: "volume", source: "rows", target: "/rows")]
        spec.labels = ["com.swarmd.backup.target": "near", "com.swarmd.backup.keep": "2"]
        spec.labels?["com.swarmd.backup.schedule"] = schedule
        let old: Service? = store.services.named("db")
        return try submit(
            old.map { .updateService(id: $0.id, version: $0.version.index, spec, .init()) }
                ?? .createService(spec, registryAuth: nil), as: role)
    }

    private mutating func request(_ count: Int, as role: Role) throws {
        for _ in 0..<count {
            time = time + .seconds(1)
            let backup = VolumeCommand.backup(volume: "rows", target: nil, mode: nil, command: nil)
            try submit(LeaderCommand.volume(backup).request(), as: role)
        }
    }

    private mutating func wait(minutes: Int) throws {
        for _ in 0..<minutes {
            time = time + .seconds(60)
            try settle()
        }
    }

    @discardableResult private mutating func submit(_ request: ControlRequest, as role: Role = .admin) throws -> String
    {
        var handler = RequestHandler(store: store, time: time, nodeID: "n")
        handler.principal = Principal(.daemon, role: role)
        let outcome = try handler.handle(request, using: &generator)
        commit(outcome.actions)
        try settle()
        return "\(outcome.response)"
    }

    private mutating func settle() throws {
        plan()
        guard var backup = store.volumes.activeOperations.first else { return }
        let (series, extras) = (try #require(backup.backup?.series), backup.backup?.extras?["rows"])
        let tags: [String] =
            ResticSnapshot.tags(volume: "rows", operation: backup.id) + ResticSnapshot.tags(of: series)
            + ResticSnapshot.tags(among: extras)
        repository.append(ResticSnapshot(id: backup.id, time: time, host: "a", tags: tags))
        let rule = RetentionRule(
            volume: "rows", series, host: "a", keep: try #require(backup.volumes.first?.keep), extras: extras)
        let expired: [ResticSnapshot] = rule.expired(among: repository, sparing: [])
        repository.removeAll(where: expired.contains)
        var draft = StoreDraft(store, maximumActions: .max)
        backup.result = VolumeStepResult()
        draft.put(backup)
        commit(draft.actions)
        plan()
    }

    private mutating func plan() {
        commit(Planner.plan(store, at: time, facts: AllocationFacts(), seed: generator.next(), loads: [:]).actions)
    }

    private mutating func commit(_ actions: [StoreAction]) {
        _ = store.apply(Transaction(actions: actions, time: time), at: store.index + 1)
    }
}
