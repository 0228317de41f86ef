import Events
import SwarmCore
import SwarmModel
import Testing

@Suite struct AuditRecordTests {
    private var full: AuditRecord {
        var record = AuditRecord("service.update", .refused, at: time(0))
        record.position = AuditPosition(stream: "n1.refusals", sequence: 9, after: 3)
        let identity = Principal.Identity.tcp(address: "192.0.2.7:5000")
        record.setCaller(identity, Principal(identity, role: .deployer, credential: .token(id: "t1", name: "ci")))
        record.object = AuditObject("service", name: "shop_web", id: "abcdefghijklmnop", stack: "shop", detail: "nginx")
        (record.node, record.nodeID, record.fields) = ("node1", "n1", ["Mode", "Labels.a"])
        (record.status, record.reason, record.count) = (403, "no", 7)
        return record
    }

    @Test func `every field survives the file`() {
        #expect(records(in: full.line) == [full])
        #expect((full.actor, full.tokenID, full.client, full.role) == ("token:ci", "t1", "192.0.2.7:5000", "deployer"))
    }

    @Test(arguments: ["a\"b\\", "x\"}\n{\"Time\":\"", "\u{1B}[2J\r\u{0}", "\u{85}\u{9B}\u{2028}\u{202E}", "größe 🐝"])
    func `a user's text stays text`(name: String) throws {
        var record = AuditRecord.change(1)
        record.object.name = name
        let scalars = String(decoding: record.line.dropLast(), as: UTF8.self).unicodeScalars
        #expect(!scalars.contains { [.control, .format, .lineSeparator].contains($0.properties.generalCategory) })
        var (journal, query) = (AuditJournal.small(MemoryFiles()), AuditQuery())
        journal.write([record, .change(2)])
        try query.add(.object, name)
        #expect(journal.names(query) == [name])
    }

    @Test(arguments: ["a", "\u{1}", "🐝"])
    func `long text is cut between characters`(piece: String) throws {
        var record = full
        let long = String(repeating: piece, count: 5000)
        (record.object.name, record.reason, record.fields) = (long, long, Array(repeating: long, count: 100))
        let read = try #require(records(in: record.line).first)
        #expect(record.line.count < 6000 && read.fields.count == AuditLine.fieldsMax)
        #expect(read.object.name.hasSuffix(piece + "…") && read.object.name.utf8.count <= AuditLine.textBytesMax)
    }

    @Test func `a node can report only as itself`() {
        var record = full
        (record.node, record.nodeID) = ("manager", "m1")
        let accepted = record.reported(by: "n1", "worker")
        #expect(accepted?.node == "worker" && accepted?.nodeID == "n1" && accepted?.position.after == 8)
        #expect(record.reported(by: "n2", "other") == nil)
        #expect(AuditRecord.change(1).reported(by: "n1", "worker") == nil)
    }

    @Test(arguments: [
        (AuditQuery.Filter.actor, "ci", true), (.actor, "token:ci", true), (.actor, "t1", true), (.actor, "c", false),
        (.action, "service", true), (.action, "update", true), (.action, "service.create", false),
        (.object, "abcdefghijkl", true), (.object, "abc", false), (.stack, "shop", true), (.stack, "sho", false),
        (.node, "node1", true), (.result, "refused", true), (.result, "ok", false),
    ])
    func `filters match whole words`(filter: AuditQuery.Filter, value: String, matches: Bool) throws {
        var query = AuditQuery()
        try query.add(filter, value)
        #expect(query.matches(full) == matches)
    }

    @Test func `refusals beyond the rate are counted for each caller, and none is lost`() {
        var (limiter, record, written) = (RefusalLimiter(), full, 0)
        record.count = 1
        for attempt in 0..<5000 {
            // One caller with changing ports, and then many callers.
            record.client = attempt < 4000 ? "192.0.2.7:\(attempt)" : "host\(attempt):1"
            if limiter.admit(record, at: .zero) { written += 1 }
        }
        #expect(limiter.takeSummaries(at: .zero).isEmpty)
        let later = Instant.zero + RefusalLimiter.summaryInterval
        let summaries = limiter.takeSummaries(at: later)
        #expect(written == RefusalLimiter.burst && summaries.count == RefusalLimiter.summariesMax + 1)
        #expect(summaries.map(\.count).max() == 4000 - written && summaries.map(\.count).reduce(written, +) == 5000)
        let isAdmitted = limiter.admit(record, at: later)
        #expect(isAdmitted)
    }

    @Test func `secrets in a message are hidden`() {
        var spec = ContainerSpec(image: "busybox")
        (spec.env, spec.args) = (["PASSWORD=hunter22", "N=1"], ["--key=opensesame"])
        let token = "swarmd_" + String(repeating: "ab", count: 32)
        let text = Redaction.text(
            "1 swarmd_web: hunter22, opensesame, \"\(token)\"", hiding: Redaction.values(in: spec))
        #expect(text == "1 swarmd_web: [hidden], [hidden], \"[hidden]\"")
        #expect(Redaction.image("me:pa/ss@registry.test/app@sha256:1") == "[hidden]@registry.test/app@sha256:1")
        #expect(Redaction.image("registry.test/app@sha256:1") == "registry.test/app@sha256:1")
    }

    @Test(arguments: [
        ("POST /services/create", "service.create", true), ("DELETE /images/{name...}", "image.remove", true),
        ("POST /swarmd/tokens", "token.create", true), ("POST /swarmd/new-things/{id}/turn", "new-thing.turn", true),
        ("DELETE /swarmd/image-policies", "image-policy.remove", true), ("GET /swarm", "swarm.inspect", true),
        ("GET /containers/json", "container.list", false), ("GET /services/{id}/logs", "service.logs", false),
        ("GET /nodes/{id}", "node.inspect", false), ("POST /containers/{id}/wait", "container.wait", false),
        ("POST /swarmd/volumes/{name}/start-empty", "volume.start-empty", true),
        ("DELETE /swarmd/volumes/{name}/copies/{id}", "volume.discard", true),
        ("POST /swarmd/volume-settings", "swarm.update", true),
        ("POST /swarmd/backup-targets", "backup-target.create", true),
        ("POST /swarmd/build", "image.build", true),
    ])
    func `a route's action follows from its pattern`(route: String, name: String, isRecorded: Bool) {
        let words = route.split(separator: " ").map(String.init)
        let action = RouteAction(method: words[0], pattern: words[1])
        #expect(action.name == name && action.isRecorded == isRecorded)
    }

    @Test(arguments: [("previous", "service.rollback"), ("none", "service.update"), ("", "service.update")])
    func `only an update to the previous spec is a rollback`(value: String, name: String) {
        var action: RouteAction = RouteAction(method: "POST", pattern: "/services/{id}/update")
        action.refine(query: [(name: "rollback", value: value)])
        #expect(action.name == name)
    }

    @Test func `an import's URL is not kept`() {
        var action = RouteAction(method: "POST", pattern: "/images/create")
        let query = [("fromSrc", "https://me:secret@files.test/a.tar"), ("repo", "app"), ("tag", "1")]
        action.refine(query: query)
        #expect(action.name == "image.import")
        #expect(action.object(captures: [:], query: query) == AuditObject("image", name: "app:1"))
    }
}
