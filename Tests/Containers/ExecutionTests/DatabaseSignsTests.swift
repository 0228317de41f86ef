import Execution
import SwarmModel
import Testing

@Suite struct DatabaseSignsTests {
    private static let trees: [([String], Database?)] = [
        (["PG_VERSION"], .postgres), (["18/docker/PG_VERSION"], .postgres), (["one/ibdata1"], .mysql),
        (["db/WiredTiger"], .mongo), (["dump.rdb"], .redis), (["member/snap", "member/wal"], .etcd),
        (["data/dump.rdb"], nil), (["backups/PG_VERSION"], nil), (["shop_db/_data/PG_VERSION"], nil), ([], nil),
    ]

    @Test(arguments: trees)
    func `files show a database`(paths: [String], database: Database?) {
        let found: Database? = DatabaseSigns.files { folder in
            let prefix: String = folder.isEmpty ? "" : folder + "/"
            return paths.filter { $0.hasPrefix(prefix) }.map { String($0.dropFirst(prefix.count).prefix { $0 != "/" }) }
        }
        #expect(found == database)
    }

    @Test func `an endless tree gets few listings`() {
        var count: Int = 0
        let found: Database? = DatabaseSigns.files { _ in
            count += 1
            return (0..<100).map { "data\($0)" }
        }
        #expect(found == nil && count <= 48)
    }

    @Test func `a server has only the mount with its data directory`() {
        func server(_ path: String, _ arguments: [String], image: String = "pg:1", processes: [String] = [])
            -> Database?
        {
            let mounts: [Mount] = [Mount(source: "a", target: "/data"), Mount(source: "b", target: "/copies")]
            return DatabaseSigns.server(
                at: path, files: .postgres, isEmpty: false, container: ContainerSpec(image: image, mounts: mounts),
                arguments: arguments, environment: ["PGDATA=/data/pg"], imageVolumes: [], processes: processes)
        }
        #expect(server("/data", ["start"]) == .postgres && server("/copies", ["start"]) == nil)
        #expect(server("/copies", ["postgres", "-D", "/copies"]) == .postgres)
        #expect(server("/data", ["supervisord"], processes: ["postgres"]) == .postgres)
        #expect(server("/data", ["sh", "-c", "tar c /data"]) == nil)
        #expect(server("/data", ["/run.sh"], image: "acme/pg-backup") == nil)
    }
}
