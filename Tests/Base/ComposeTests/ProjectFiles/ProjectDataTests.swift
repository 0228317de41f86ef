import APITypes
import SwarmCore
import SwarmModel
import Testing

@testable import Compose

@Suite struct ProjectDataTests {
    private static let sqlite = "SQLite format 3\0" + String(repeating: "x", count: 496)
    private static let data = "volumes: ['./data:/data']"

    private func bound(_ source: String, constraints: [String]? = nil) -> StackState {
        var spec = ServiceSpec(name: "st_web")
        spec.taskTemplate.containerSpec = ContainerSpec()
        spec.taskTemplate.containerSpec?.mounts = [Mount(type: "bind", source: source, target: "/data")]
        spec.taskTemplate.placement = Placement(constraints: constraints)
        return StackState(services: [Service(id: "s", spec: spec)])
    }

    @Test(arguments: [[:], ["data/.gitkeep": ""], ["data/.gitignore": "*"]])
    func `a missing or empty folder is one volume for writers and readers`(files: [String: String]) throws {
        let placed = try FakeCheckout(files).place("volumes: ['./data:/backup:ro']", Self.data)
        #expect(
            placed.specs.services.map { $0.spec.taskTemplate.containerSpec?.mounts?.first?.readOnly } == [nil, true])
        #expect(placed.mounts == ["/backup=st_project.data"] && placed.specs.configs.isEmpty)
    }

    @Test(arguments: [
        ("log.txt", "", 0o644), ("acme.json", "{}", 0o600), ("local.yml", "a", 0o644), ("a.db", sqlite, 0o644),
    ])
    func `a file of data stays writable, and fills its volume`(name: String, content: String, mode: Int) throws {
        var checkout = FakeCheckout([name: content])
        checkout.ignored = ["local.yml"]
        let placed = try checkout.place("volumes: ['./\(name):/\(name)']")
        let mount = try #require(placed.web.containerSpec?.mounts?.first)
        #expect(mount.isProjectVolume && mount.readOnly == nil && mount.volumeOptions?.subpath == name)
        let seed = content.isEmpty ? placed.specs.configs.first?.data : placed.specs.secrets.first?.data
        #expect(try listing(seed) == ["\(name) \(String(mode, radix: 8))"])
    }

    @Test func `a missing file is refused, unless it is an ACME store`() throws {
        for mount in [
            "./app.conf:/etc/app.conf", "./.env:/app/.env", "./certs:/certs:ro", "./Caddyfile:/etc/Caddyfile",
        ] {
            #expect(FakeCheckout().refusal("volumes: ['\(mount)']").contains("does not exist in this checkout"))
        }
        for mount in [
            "./acme.json:/acme.json", "./conf.d:/etc/conf.d", "./example.com:/www/example.com", "./.cache:/root/.cache",
        ] {
            #expect(try FakeCheckout().choice("'\(mount)'") == .volume)
        }
    }

    @Test(arguments: [["pg/PG_VERSION": "16"], ["pg/x.db": sqlite], ["pg/ignored": "a"]])
    func `a folder with data stays on its node, and is refused from elsewhere`(files: [String: String]) throws {
        var checkout = FakeCheckout(files)
        checkout.ignored = ["pg"]
        #expect(checkout.refusal("volumes: ['./pg:/pg']").contains("looks like data"))
        #expect(try checkout.choice("{type: bind, source: ./pg, target: /pg, x-swarmd: {as: volume}}") == .volume)
        checkout.hold("pg", on: "n2")
        let placed = try checkout.place("volumes: ['./pg:/pg']")
        #expect(placed.mounts == ["/pg=/p/pg"] && placed.web.placement?.constraints == ["node.id==n2"])
    }

    @Test func `of several nodes with the path, the client's or the constraint's counts`() throws {
        var checkout = FakeCheckout()
        checkout.hold("data", on: "n2", "n3")
        #expect(checkout.refusal(Self.data).contains("has files on node2, node3"))
        checkout.report.ownNode = "n3"
        #expect(try checkout.place(Self.data).web.placement?.constraints == ["node.id==n3"])
        let constrained = Self.data + ", deploy: {placement: {constraints: [node.hostname==node"
        #expect(try checkout.place(constrained + "2]}}").mounts == ["/data=/p/data"])
        #expect(checkout.refusal(constrained + "1]}}").contains("may not run there"))
    }

    @Test func `a deployed bind mount keeps its path and its node from another checkout`() throws {
        var checkout = FakeCheckout(in: "/ci/7")
        checkout.state = bound("/p/data", constraints: ["node.id==n2"])
        let placed = try checkout.place(Self.data)
        #expect(placed.mounts == ["/data=/p/data"] && placed.web.placement?.constraints == ["node.id==n2"])
        let moved = try checkout.place(Self.data + ", deploy: {placement: {constraints: [node.hostname==node3]}}")
        #expect(moved.web.placement?.constraints == ["node.hostname==node3"])
    }

    @Test func `a deployed bind mount of settings stays one wherever the nodes have them`() throws {
        var checkout = FakeCheckout(["conf/a": "a"])
        checkout.state = bound("/p/conf")
        #expect(try checkout.choice("./conf:/data:ro") == .bind)
        checkout.state = bound("/releases/1/conf")
        #expect(try checkout.choice("./conf:/data:ro") == .files)
        checkout.hold("conf", on: "n1", "n2", "n3")
        #expect(try checkout.place("volumes: [./conf:/data:ro]").mounts == ["/data=/p/conf"])
    }

    @Test func `a removed stack finds its data again`() throws {
        var checkout = FakeCheckout(in: "/ci/7")
        checkout.report.written = [SourceReport.Place(path: "/p/data", node: "n2")]
        #expect(try checkout.place(Self.data).mounts == ["/data=/p/data"])
        checkout.add("data/PG_VERSION", "16")
        checkout.report.volumes = ["st_project.data"]
        #expect(try checkout.place(Self.data).mounts == ["/data=st_project.data"])
    }

    @Test func `a volume stays as it is in a checkout that lacks its file`() throws {
        let service = "volumes: ['./state.json:/state.json']"
        var (first, second) = (FakeCheckout(["state.json": "a"]), FakeCheckout(in: "/ci/7"))
        first.ignored = ["state.json"]
        second.state = try first.place(service).deployed
        let placed = try second.place(service)
        #expect(StackPlan(placed.specs, over: second.state, prune: .everything).isEmpty && placed.seedChecks.isEmpty)
        #expect(
            StackSecrets.irreplaceable(in: Revision(1, of: try first.place(service).specs)) == ["st_project.state.json"]
        )
    }

    @Test func `an edit of settings that were taken for data is an error, until they are read-only`() throws {
        var checkout = FakeCheckout(["local.yml": "a", "acme.json": "{}"])
        checkout.ignored = ["local.yml"]
        let service = "volumes: ['./acme.json:/acme.json', './local.yml:/local.yml']"
        let first = try checkout.place(service)
        checkout.state = first.deployed
        let checks = try checkout.place(service).seedChecks
        #expect(checks.map(\.forms.first) == first.specs.secrets.map(\.data))
        #expect(checks.map(\.complaint.severity) == [.warning, .error])
        #expect(try checkout.choice("'./local.yml:/local.yml:ro'") == .files)
    }

    @Test(arguments: [(0o022, 0o077), (0o077, 0o002)] as [(UInt32, UInt32)])
    func `another umask is no edit`(before: UInt32, after: UInt32) throws {
        let service = "volumes: ['./local.yml:/local.yml']"
        var (first, second) = (
            FakeCheckout(["local.yml": "a"], umask: before), FakeCheckout(["local.yml": "a"], umask: after)
        )
        (first.ignored, second.ignored) = (["local.yml"], ["local.yml"])
        let placed = try first.place(service)
        second.state = placed.deployed
        #expect(try second.place(service).seedChecks.first?.forms.contains(placed.specs.secrets[0].data ?? "") == true)
    }

    @Test func `data inside a mounted folder shows in its place`() throws {
        var checkout = FakeCheckout(["app/main.py": "a", "app/acme.json": ""])
        let services = ("volumes: ['./app:/app']", "volumes: ['./app/uploads:/www:ro']")
        let placed = try checkout.place(services.0, services.1)
        #expect(placed.choices.map(\.choice) == [.files, .volume, .volume, .volume])
        #expect(placed.web.containerSpec?.mounts?.map(\.target) == ["/app/acme.json", "/app/uploads"])
        let sent = placed.specs.configs.first { $0.name == "st_project.app" }
        #expect(try listing(sent?.data) == ["app 755", "app/main.py 644"])
        checkout = FakeCheckout(["app/main.py": "a"])
        checkout.state = placed.deployed
        #expect(try checkout.place(services.0, services.1).mounts == placed.mounts)
    }

    @Test func `a new mount inside a deployed volume is a folder of that volume`() throws {
        var checkout = FakeCheckout()
        checkout.state = try checkout.place(Self.data).deployed
        for _ in 0..<2 {
            let placed = try checkout.place("volumes: ['./data/uploads:/www:ro']", Self.data)
            let mounts = placed.specs.services.flatMap { $0.spec.taskTemplate.containerSpec?.mounts ?? [] }
            #expect(mounts.map(\.source) == ["st_project.data", "st_project.data"])
            #expect(mounts.map(\.projectSubfolder) == [nil, "uploads"])
            checkout.state = placed.deployed
        }
    }

    @Test func `a writable bind mount of tracked files keeps its path, and says so`() throws {
        var checkout = FakeCheckout(["conf/a": "a"], in: "/ci/7")
        checkout.state = bound("/p/conf")
        checkout.report.present = [SourceReport.Place(path: "/p/conf", node: "n1")]
        let placed = try checkout.place("volumes: [./conf:/data]")
        #expect(placed.mounts == ["/data=/p/conf"] && placed.warnings.first?.contains("is not used") == true)
        checkout.hold("conf", on: "n1")
        #expect(try checkout.place("volumes: [./conf:/data]").mounts == ["/data=/ci/7/conf"])
        checkout.report.written = [SourceReport.Place(path: "/p/conf", node: "n1")]
        #expect(try checkout.place("volumes: [./conf:/data]").mounts == ["/data=/p/conf"])
    }

    @Test func `a folder that was copied for its name takes an edit only as files`() throws {
        var checkout = FakeCheckout(["data/index.html": "a"])
        checkout.state = try checkout.place(Self.data).deployed
        #expect(try checkout.place(Self.data).seedChecks.map(\.complaint.severity) == [.error])
        #expect(try checkout.choice("./data:/data:ro") == .files)
    }

    @Test func `certbot's store is data`() throws {
        let checkout = FakeCheckout(["le/archive/a/cert1.pem": "a", "le/live/README": "b", "le/renewal/a.conf": "c"])
        #expect(try checkout.choice("./le:/etc/letsencrypt") == .volume)
    }

    @Test func `a path that must exist, and a folder in a file's place, are refused`() {
        var checkout = FakeCheckout()
        checkout.add("acme.json", .folder)
        #expect(checkout.refusal("volumes: [./acme.json:/acme.json]").contains("is an empty folder"))
        let mount = "{type: bind, source: ./db, target: /db, bind: {create_host_path: false}}"
        #expect(checkout.refusal("volumes: [\(mount)]").contains("does not exist"))
    }

    @Test func `a reader finds the volume of a removed stack`() throws {
        var checkout = FakeCheckout(["site/.gitkeep": ""])
        #expect(try checkout.choice("./site:/site:ro") == .files)
        checkout.report.volumes = ["st_project.site"]
        #expect(try checkout.choice("./site:/site:ro") == .volume)
    }

    @Test func `a folder at an image's volume is data`() throws {
        var checkout = FakeCheckout(["html/index.php": "a"])
        checkout.ignored = []
        #expect(try checkout.choice("./html:/var/www") == .files)
        checkout.report.imageVolumes = ["busybox:latest": ["/var/www/"], "busybox": ["/var/www/"]]
        checkout.hold("html", on: "n1")
        #expect(try checkout.choice("./html:/var/www") == .volume)
    }

    @Test func `a rollback does not return to the folder that a volume was made from`() throws {
        var checkout = FakeCheckout(["data/row": "a"])
        checkout.state = bound("/p/data")
        var earlier = try checkout.place(Self.data).specs
        let converted = try checkout.place(
            "volumes: [{type: bind, source: ./data, target: /data, x-swarmd: {as: volume}}]")
        earlier.keepProjectVolumes(of: converted.deployed)
        #expect(earlier.services.first?.spec.taskTemplate.containerSpec == converted.web.containerSpec)
        #expect(try listing(converted.specs.secrets.first?.data) == ["data 755", "data/row 644"])
    }
}
