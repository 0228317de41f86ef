import SwarmModel
import Testing

@Suite struct DatabaseTests {
    private static let data: String = "/var/lib/postgresql/data"

    private static func use(
        _ image: String, _ args: [String]? = nil, env: [String]? = nil, mount: Mount = Mount(source: "v"),
        files: Database? = nil, server: Database? = nil
    ) -> DatabaseUse {
        var placed: Mount = mount
        placed.target = data
        var finding = MountFinding(path: data, place: .volume, source: mount.source ?? "v")
        finding.files = files
        finding.server = server
        let container = ContainerSpec(image: image, args: args, env: env, mounts: [placed])
        return DatabaseUse(container, findings: finding.database == nil ? nil : [finding])
    }

    private static let commands: [(String, [String], Database?)] = [
        ("docker.io/library/postgres:17@sha256:00", [], .postgres), ("localhost:5000/postgis/postgis", [], .postgres),
        ("bitnami/mariadb:11", ["--max-connections=9"], .mysql),
        ("quay.io/coreos/etcd:v3", ["etcd", "--name=a"], .etcd),
        ("redis/redis-stack", [], .redis), ("mongo", ["bash", "/scripts/start-replica.sh"], .mongo),
        ("acme/store", ["sh", "-ec", "sleep 1 && exec gosu redis redis-server --dir '/d'"], .redis),
        ("postgres", ["docker-entrypoint.sh", "postgres", "-c", "fsync=on"], .postgres),
        ("postgres", ["sh", "-c", "while true; do pg_dump -U postgres; sleep 1d; done"], nil),
        ("postgres", ["psql", "-U", "postgres"], nil), ("postgres", ["/run-backup.sh"], nil), ("mysql", ["bash"], nil),
        ("redis", ["redis-server", "/s.conf", "--sentinel"], nil), ("redis", ["redis-sentinel", "/s.conf"], nil),
        ("prometheuscommunity/postgres-exporter", [], nil), ("mongo-express", [], nil), ("bitnami/pgbouncer", [], nil),
        ("acme/goose", ["postgres", "up"], nil),
    ]

    @Test(arguments: commands)
    func `an image and a command show a server`(image: String, args: [String], server: Database?) {
        #expect(Database(serverOf: ContainerSpec(image: image, args: args)) == server)
    }

    @Test func `a cluster's tools are no members`() {
        #expect(Database.isClusterMember(ContainerSpec(image: "confluentinc/cp-kafka:7")))
        #expect(!Database.isClusterMember(ContainerSpec(image: "minio/minio", command: ["mc", "ls"])))
        #expect(!Database.isClusterMember(ContainerSpec(image: "danielqsj/kafka-exporter")))
    }

    @Test func `two servers conflict unless their directories differ`() {
        func inside(_ name: String) -> DatabaseUse { Self.use("postgres", env: ["PGDATA=\(Self.data)/\(name)"]) }
        func part(_ name: String) -> DatabaseUse {
            Self.use("postgres", mount: Mount(source: "v", volumeOptions: VolumeOptions(subpath: name)))
        }
        let plain: DatabaseUse = Self.use("postgres:16")
        #expect(plain.conflict(with: Self.use("postgis/postgis"))?.database == .postgres)
        #expect(inside("a").conflict(with: part("a")) != nil && plain.conflict(with: inside("a")) != nil)
        #expect(inside("a").conflict(with: inside("b")) == nil && part("a").conflict(with: part("b")) == nil)
        #expect(plain.conflict(with: Self.use("redis", server: .redis)) == nil)
        #expect(plain.conflict(with: Self.use("postgres", ["pg_dump"], files: .postgres)) == nil)
    }

    @Test func `two names for one export are one storage on all nodes`() {
        let driver = Driver(name: "local", options: ["type": "nfs", "o": "addr=nas,rw", "device": ":/db"])
        let uses: [DatabaseUse] = ["a_data", "b_data"].map { name in
            Self.use("postgres", mount: Mount(source: name, volumeOptions: VolumeOptions(driverConfig: driver)))
        }
        #expect(uses[0].conflict(with: uses[1], acrossNodes: true) != nil)
        #expect(Self.use("postgres").conflict(with: Self.use("postgres"), acrossNodes: true) == nil)
    }

    @Test func `equal programs conflict on a database's files, unless another one serves them`() {
        let first: DatabaseUse = Self.use("pg:1", ["app", "--web"], files: .postgres)
        let second: DatabaseUse = Self.use("pg:2", ["app", "--web"])
        #expect(first.conflict(with: second) != nil && second.conflict(with: first) != nil)
        #expect(first.conflict(with: second) { _ in true } == nil && second.conflict(with: second) == nil)
        #expect(first.conflict(with: Self.use("pg:1", ["app", "--worker"])) == nil)
        #expect(first.conflict(with: Self.use("other", ["app", "--web"])) == nil)
    }

    @Test func `servers share a folder of backups`() {
        let uses: [DatabaseUse] = ["a", "b"].map { name in
            var findings: [MountFinding] = [
                MountFinding(path: "/copies", place: .volume, source: "copies"),
                MountFinding(path: Self.data, place: .volume, source: name),
            ]
            findings[0].files = .postgres
            findings[1].server = .postgres
            return DatabaseUse(ContainerSpec(image: "postgres"), findings: findings)
        }
        #expect(uses[0].conflict(with: uses[1]) == nil)
    }
}
