import SwarmCore
import SwarmModel
import Testing

@testable import VolumeEngines

@Suite struct ResticDecisionTests {
    private func snapshot(_ id: String, _ time: String, host: String = "a", _ tags: String...) -> ResticSnapshot {
        ResticSnapshot(id: id, time: Timestamp("2026-\(time):00:00Z") ?? .zero, host: host, tags: tags)
    }

    private func expired(_ all: [ResticSnapshot], _ keep: String, sparing: [String] = []) throws -> [String] {
        RetentionRule(subject: [], series: [], host: "a", keep: try #require(BackupRetention(keep))).expired(
            among: all, sparing: sparing
        ).map(\.id)
    }

    @Test func `retention keeps the newest snapshot of each period`() throws {
        // 2 March is a Monday.
        let all = [
            snapshot("1", "02-27T10"), snapshot("2", "02-28T10"), snapshot("3", "03-01T23"), snapshot("4", "03-02T01"),
            snapshot("5", "03-02T09"),
        ]
        #expect(try expired(all, "2") == ["1", "2", "3"])
        #expect(try expired(all, "3d") == ["1", "4"])
        #expect(try expired(all, "2w") == ["1", "2", "4"])
        #expect(try expired(all, "2h,2m") == ["1", "3"])
        #expect(try expired(all, "1y", sparing: ["2"]) == ["1", "3", "4"])
    }

    @Test func `the last snapshot before an empty start stays`() throws {
        let all = [
            snapshot("1", "03-01T01", "history=real"), snapshot("2", "03-01T02", "history=real"),
            snapshot("3", "03-01T03", "history=empty"), snapshot("4", "03-01T04", "history=empty"),
        ]
        #expect(try expired(all, "7d") == ["1", "3"])
    }

    @Test func `repeated and rejected snapshots do not count`() throws {
        let all = [
            snapshot("1", "03-01T01"), snapshot("2", "03-01T02", "operation=x"),
            snapshot("3", "03-01T03", "operation=x"),
            snapshot("4", "03-01T04"), snapshot("5", "03-01T05", "rejects=4"), snapshot("6", "03-01T06", "rejects=0"),
        ]
        #expect(try expired(all, "2") == ["2", "4", "6"])
    }

    @Test func `the snapshots are this swarm's or the only one's, and a prefix must be unique`() throws {
        let all = [snapshot("ab", "03-01T01"), snapshot("ac", "03-01T02", host: "b")]
        func choose(_ asked: String?, in swarm: String, restored: String? = nil, from count: Int = 2) throws -> String {
            var cluster = Cluster(id: swarm)
            cluster.restoreID = restored
            return try SnapshotChoice(all.suffix(count), of: "db").snapshots(ofSwarm: asked, in: cluster).snapshots[0]
                .id
        }
        #expect(try [choose(nil, in: "a"), choose(nil, in: "a", restored: "x")] == ["ab", "ab"])
        #expect(try [choose("b", in: "a"), choose(nil, in: "new", from: 1)] == ["ac", "ac"])
        for asked in [nil, "c"] { #expect(throws: SwarmError(.conflict, "")) { try choose(asked, in: "new") } }
        let choice = SnapshotChoice(all, of: "db")
        #expect(try choice.snapshot(beginningWith: "AC").id == "ac")
        #expect(throws: SwarmError(.invalidArgument, "")) { try choice.snapshot(beginningWith: "a") }
        for unknown in ["f", ""] {
            #expect(throws: SwarmError(.notFound, "")) { try choice.snapshot(beginningWith: unknown) }
        }
    }

    @Test func `only an operator reads another swarm's snapshots`() {
        var cluster = Cluster(id: "a")
        let all = [
            snapshot("old", "03-01T01", "stack=shop"), snapshot("blog", "03-01T01", "stack=shop_blog"),
            snapshot("later", "03-03T01", "stack=shop"), snapshot("clone", "03-03T01", host: "a-x", "stack=shop"),
            snapshot("other", "03-01T01", host: "b", "stack=shop"),
        ]
        func ids(_ role: Role) -> [String] {
            SnapshotAccess(Principal(.daemon, role: role, stacks: ["shop"]), in: cluster).readable(all).map(\.id)
        }
        #expect(ids(.deployer) == ["old", "later"] && ids(.operator) == ["old", "later", "clone", "other"])
        cluster.restoreID = "x"
        #expect(ids(.deployer) == ["old", "later", "clone"])
        cluster.restoredAt = snapshot("", "03-02T01").time
        #expect(ids(.deployer) == ["old", "clone"])
    }

    @Test func `a stack comes back from the last moment that all its volumes have`() throws {
        var all = [
            snapshot("db1", "03-01T01", "volume=db"), snapshot("db2", "03-02T01", "volume=db", "operation=x"),
            snapshot("sql", "03-02T02", "volume=sql", "mode=command"),
            snapshot("files", "03-02T05", "volume=files", "operation=x"),
            snapshot("db3", "03-02T06", "volume=db"),
        ]
        func ids(until time: Timestamp? = nil) throws -> [String] {
            try StackMoment(all, until: time).snapshots.map(\.id)
        }
        #expect(try ids() == ["db2", "files"] && ids(until: all[1].time) == ["db2", "files"])
        #expect(try ids(until: all[4].time) == ["db3", "files"] && ids(until: all[0].time) == ["db1"])
        #expect(try StackMoment(all, until: nil).warnings.map { $0.split(separator: " ")[1] } == ["sql", "db"])
        all.append(snapshot("db4", "03-09T01", "volume=db"))
        #expect(throws: SwarmError(.conflict, "")) { try ids() }
    }

    @Test func `a replicated database's newest dump is found by any member's volume`() {
        func dump(_ id: String, _ volume: String, of service: String, _ tag: String = "") -> ResticSnapshot {
            snapshot(id, "03-01T0\(id)", "volume=\(volume)", "mode=command", "schedule=\(service)", "target=t", tag)
        }
        var all = [
            dump("1", "db-1", of: "db"), dump("2", "db-2", of: "db"), snapshot("3", "03-01T03", "volume=db-3"),
            dump("4", "shard-1", of: "shard"), dump("5", "shard-2", of: "shard"),
        ]
        func latest(_ volume: String, known: Set<String> = [], writers: Set<String> = []) -> String? {
            let pool = ServiceDumps(all, known: known).snapshots(for: volume, writers: writers, among: all)
            return ServiceDumps.latest(for: volume, among: pool)?.id
        }
        #expect(latest("db-1", known: ["db"]) == "2" && latest("db-4", known: ["db"], writers: ["db"]) == "2")
        #expect(latest("db-1") == "1" && ServiceDumps.newerDump(than: all[0], among: all) != nil)
        all.append(dump("6", "db-2", of: "db", ResticSnapshot.memberTag))
        #expect(latest("db-1") == "6" && latest("db-3", writers: ["db"]) == "3")
        #expect(latest("shard-1", writers: ["shard"]) == "4")
        #expect(ServiceDumps(all, known: []).withoutFormerMembers(all).map(\.id) == ["2", "3", "4", "5", "6"])
    }

    @Test func `a stack's name cannot add a tag`() {
        let tags = ResticSnapshot.tags(volume: "db", stack: "é,volume=x %", mode: .stop, operation: "1", bytes: nil)
        #expect(!tags.joined().contains(","))
        #expect(ResticSnapshot(id: "", time: .zero, host: "", tags: tags).stack == "é,volume=x %")
    }

    @Test func `only a storage that answers says that a repository is missing`() {
        func kind(_ reason: String) -> ResticFailure.Kind {
            ResticFailure.kind(of: ["Fatal: unable to open config file: " + reason, "Is there a repository at"])
        }
        #expect(kind("Stat: The specified bucket does not exist") == .missing)
        #expect(kind("Stat: The access key ID you provided does not exist in our records.") == .credentials)
        #expect(kind("Stat: dial tcp: lookup s3: no such host") == .unreachable)
        #expect(
            kind("storage: object doesn't exist") == .missing && kind("b2_download_file_by_name: 404: ") == .missing)
        #expect(kind("context canceled") == .unknown)
    }

    @Test func `errors hold no secret`() {
        var target = BackupTarget(address: "rest:https://u:hunter2@host/", password: "sesame")
        target.environment = ["AWS_SECRET_ACCESS_KEY": "swordfish"]
        let failure = ResticFailure(kind: .unreachable, lines: ["dial tcp u:hunter2@host sesame swordfish"])
        let text = failure.error("store", target, node: "n").description
        #expect(text.hasSuffix("Check rest:https://u:***@host/ (restic: dial tcp u:[hidden]@host [hidden] [hidden])"))
    }

    @Test(arguments: [(1, 12), (100_000, nil)] as [(Int, Int?)])
    func `a trickling stream is given up, but not a slow one`(bytes: Int, end: Int?) {
        var watch = ResticWatch(ResticLimits(), at: .zero)
        let halfHours: Int? = (0..<336).first { step in
            watch.check(total: 0, starvedAt: Int64(step * bytes), at: .zero + .seconds(step * 1800)) != nil
        }
        #expect(halfHours == end)
    }

    @Test func `a run is given up without progress, but not while it waits for its stream`() {
        func at(_ seconds: Int) -> Instant { .zero + .seconds(seconds) }
        var watch = ResticWatch(ResticLimits(), at: .zero)
        #expect(watch.check(total: 9, starvedAt: nil, at: at(49)) == nil)
        #expect(watch.check(total: 9, starvedAt: nil, at: at(50)) == .unreachable)
        _ = watch.read(output: #"{"message_type":"status","bytes_done":1}"#, at: at(50))
        #expect(watch.check(total: 1 << 20, starvedAt: nil, at: at(340)) == nil)
        _ = watch.read(output: #"{"message_type":"status","bytes_done":1,"seconds_elapsed":600}"#, at: at(600))
        #expect(watch.check(total: 1 << 20 + 999, starvedAt: nil, at: at(640)) == .stalled(.seconds(300)))
        #expect(watch.check(total: 0, starvedAt: 5, at: at(1000)) == nil)
        #expect(watch.check(total: 0, starvedAt: 5, at: at(4600)) == .silentCommand(.seconds(3600)))
    }
}
