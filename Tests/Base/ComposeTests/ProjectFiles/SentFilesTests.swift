import APITypes
import SwarmCore
import SwarmModel
import Testing

@testable import Compose

@Suite struct SentFilesTests {
    private static let files = ["app.conf": "a", "site/index.html": "b", "site/bin/run": "#!/bin/sh", "site/empty": ""]
    private static let service = "volumes: ['./app.conf:/etc/app.conf', './site:/site:ro']"

    @Test func `a file and a folder become configs, and no mount is left`() throws {
        let placed = try FakeCheckout(Self.files).place(Self.service)
        #expect(placed.mounts.isEmpty && placed.specs.secrets.isEmpty)
        #expect(placed.specs.configs.map(\.name) == ["st_project.app.conf", "st_project.site"])
        #expect(placed.specs.configs.map(\.templating) == [nil, .archive])
        #expect(placed.specs.configs.map { $0.labels?[StackLabel.askedWritable] } == ["true", nil])
        #expect(placed.web.containerSpec?.configs?.map(\.file?.name) == ["/etc/app.conf", "/site"])
        #expect(
            try listing(placed.specs.configs[1].data) == [
                "site 755", "site/bin 755", "site/bin/run 755", "site/empty 644", "site/index.html 644",
            ])
    }

    @Test(arguments: [0o002, 0o027, 0o077] as [UInt32])
    func `another checkout of the commit changes nothing`(umask: UInt32) throws {
        var (first, second) = (FakeCheckout(Self.files), FakeCheckout(Self.files, in: "/ci/7", umask: umask))
        first.add("site/__pycache__/a.pyc", "c")
        (first.ignored, second.ignored) = ([], [])
        second.state = try first.place(Self.service).deployed
        let specs = StackVersions.resolve(try second.place(Self.service).specs, over: second.state)
        #expect(StackPlan(specs, over: second.state).changes.isEmpty)
    }

    @Test func `an edit in a folder replaces the tasks`() throws {
        var checkout = FakeCheckout(Self.files)
        checkout.state = try checkout.place(Self.service).deployed
        checkout.add("site/index.html", "c")
        let specs = StackVersions.resolve(try checkout.place(Self.service).specs, over: checkout.state)
        let changes = StackPlan(specs, over: checkout.state).changes
        #expect(changes.map(\.name) == ["st_project.site", "st_web"] && changes[1].restartsTasks)
    }

    @Test func `private files go into a secret, with their folders and modes`() throws {
        var checkout = FakeCheckout([
            "conf/a.conf": "a", "conf/tls/site.pem": "-----BEGIN PRIVATE KEY-----", "conf/.env": "A=1",
            "conf/local.yml": "b", "conf/tls/ca.pem": "-----BEGIN CERTIFICATE-----",
        ])
        checkout.add("conf/password", "c", mode: 0o640)
        checkout.add("conf/ssh", .folder, mode: 0o700)
        checkout.add("conf/ssh/config", "d")
        checkout.add("conf/theirs", "e", mode: 0o600, uid: 999)
        checkout.ignored = ["conf/local.yml", "conf/theirs"]
        let specs = try checkout.place("volumes: ['./conf:/conf:ro']").specs
        #expect(
            try listing(specs.configs.first?.data) == [
                "conf 755", "conf/a.conf 644", "conf/tls 755", "conf/tls/ca.pem 644",
            ])
        #expect(
            try listing(specs.secrets.first?.data) == [
                "conf 755", "conf/.env 644", "conf/local.yml 644", "conf/password 640", "conf/ssh 700",
                "conf/ssh/config 644", "conf/theirs 600 of 999", "conf/tls 755", "conf/tls/site.pem 644",
            ])
    }

    @Test func `an ignored folder is private, unless it is as large as a built site`() throws {
        var checkout = FakeCheckout(["keys/password": "a", "dist/app.js": String(repeating: "a", count: 600 << 10)])
        checkout.ignored = ["keys", "dist"]
        let specs = try checkout.place("volumes: ['./keys:/keys:ro', './dist:/dist:ro']").specs
        #expect(specs.secrets.map(\.name) == ["st_project.keys"])
        #expect(try specs.configs.map { try listing($0.data) } == [["dist 755", "dist/app.js 644"], ["keys 755"]])
    }

    @Test(arguments: 0..<5) func `a key is found anywhere in a file`(offset: Int) {
        let text = String(repeating: "\n", count: offset) + "-----BEGIN EC PRIVATE KEY"
        #expect(Checkout.isPrivate(name: "tls.crt", content: Array(text.utf8)))
    }

    @Test(arguments: ["$PWD", "${PWD}"]) func `a path from the working directory is relative`(start: String) throws {
        #expect(try FakeCheckout(["a.conf": "a"]).choice("'\(start)/a.conf:/a.conf'") == .files)
    }

    @Test func `a link stays within its folder, and is followed within the project`() throws {
        var checkout = FakeCheckout(["conf/a": "a", "shared/b": "b"])
        checkout.add("conf/near", .link("a"))
        checkout.add("conf/far", .link("../shared"))
        let specs = try checkout.place("volumes: ['./conf:/conf:ro']").specs
        #expect(
            try listing(specs.configs.first?.data) == [
                "conf 755", "conf/a 644", "conf/far 755", "conf/far/b 644", "conf/near -> a",
            ])
    }

    @Test(arguments: ["/etc/passwd", "../../home/key", "../.git/config"], ["./conf", "./conf/link"])
    func `a link that leaves the project is refused`(target: String, source: String) {
        var checkout = FakeCheckout(["conf/a": "a", ".git/config": "token"])
        checkout.add("conf/link", .link(target))
        #expect(checkout.refusal("volumes: ['\(source):/conf']").contains("./conf/link is a link to /"))
    }

    @Test func `a link to a folder around it is refused`() {
        var checkout = FakeCheckout(["conf/a": "a"])
        checkout.add("conf/up", .link(".."))
        #expect(checkout.refusal("volumes: ['./conf:/conf:ro']").contains("leads to a folder that contains it"))
    }

    @Test(arguments: [("big", 1001, "1001 KiB"), ("site/big", 3072, "3.0 MiB"), ("site/a.key", 600, "600 KiB")])
    func `a source above the limit is refused with its size`(name: String, kibibytes: Int, size: String) {
        var checkout = FakeCheckout()
        checkout.add(name, .file, [UInt8](repeating: 65, count: kibibytes << 10))
        let refusal = checkout.refusal("volumes: ['./\(name.prefix { $0 != "/" }):/x:ro']")
        #expect(refusal.hasPrefix("stack.yml:2:") && refusal.contains("it has \(size)") && refusal.contains("`build`"))
    }

    @Test func `what another mount covers is not sent`() throws {
        let checkout = FakeCheckout(["app.js": "a", "node_modules/big.js": "b"])
        let placed = try checkout.place("volumes: ['.:/app', /app/node_modules]")
        #expect(
            try listing(placed.specs.configs.first?.data) == [
                "project 755", "project/app.js 644", "project/stack.yml 644",
            ])
    }

    @Test func `every path has a valid name of its own`() throws {
        let paths = [
            "a/b", "a-b", "a b", "A-b", "é", "a", "a.2", "../a", ".", ".env", "b.", String(repeating: "x", count: 99),
        ]
        let names = paths.map {
            ProjectSource(path: $0, relative: $0, position: Position(file: ""), keyPath: "").objectName(in: "st")
        }
        #expect(Set(names.map { $0.lowercased() }).count == paths.count)
        for name in names {
            try NameRule.checkFile(name + ".12345")
            #expect(Int(name.split(separator: ".").last ?? "") == nil)
        }
    }

    @Test func `only a bind mount takes a choice, and only a known one`() {
        let start = "services: {web: {image: busybox, volumes: [{target: /a, "
        #expect(errors(start + "type: bind, source: ./a, x-swarmd: {as: volume}}]}}").isEmpty)
        #expect(errors(start + "type: bind, source: ./a, x-swarmd: {as: file}}]}}").first?.contains("files") == true)
        #expect(errors(start + "type: tmpfs, x-swarmd: {as: files}}]}}").first?.contains("type bind") == true)
    }

    @Test(arguments: [Dialect.docker, .specification])
    func `other paths stay bind mounts`(dialect: Dialect) throws {
        let mounts = dialect == .docker ? "./a:/a" : "/a:/a, ~/b:/b, './{{.Task.Slot}}:/c', './d:/d:rshared'"
        let text = "services: {web: {image: busybox, volumes: [\(mounts)]}}"
        let found = try MountedCheckout(of: load(text, dialect), specs(text, dialect), in: FakeCheckout())
        #expect(found == nil)
    }

    @Test func `an upload is a checkout too`() throws {
        let text = "services: {web: {image: busybox, volumes: ['./site:/site', './data:/data']}}"
        let files = UploadedFiles(["stack.yml": text, "site/a/run": "#!"].mapValues { Array($0.utf8) })
        let project = try StackLoader.load(
            ["stack.yml"], UploadedFiles.options(stack: "st", variables: [:]), from: files)
        let specs = try project.specs(stack: "st", from: files)
        let mounts = ProjectMounts(
            try #require(try MountedCheckout(of: project, specs, in: files)), specs, over: StackState())
        let placed = try MountPlacement(mounts, in: specs, over: StackState(), report: .init(), nodes: []) { _ in "" }
        #expect(placed.mounts == ["/data=st_project.data"])
        #expect(try listing(placed.specs.configs.first?.data) == ["site 755", "site/a 755", "site/a/run 755"])
    }
}
