import SwarmModel
import Testing

@testable import Compose

struct StackProtectionTests {
    private static let address = "publish.address-by-port=127.0.0.1:5432"

    private func file(_ keys: String) throws -> StackSpecs { try specs("services: {db: {image: pg, \(keys)}}") }

    /// The service after the file's deployment, and after a command that has set `allow.to`.
    private func deployed(_ keys: String) throws -> Service {
        var specs = try file(keys)
        specs.keepProtections(of: [], after: nil, isRevision: false)
        var service = Service(id: "db", spec: specs.services[0].spec)
        service.spec.labels?["com.swarmd.allow.to"] = "none"
        service.recordProtections(after: nil, stated: specs.services[0].protectionSources, isRollback: false)
        return service
    }

    private func deploy(_ keys: String, over service: Service, after last: Revision? = nil) throws -> StackSpecs {
        var specs = try file(keys)
        specs.keepProtections(of: [service], after: last, isRevision: false)
        return specs
    }

    private func changes(_ specs: StackSpecs, over service: Service) -> [StackPlan.Change] {
        StackPlan(specs, over: StackState(services: [service])).changes.filter { $0.kind == .service }
    }

    private let keys = """
        ports: ["127.0.0.1:5432:80"], x-swarmd: {allow.from: web}, deploy: {labels: [com.swarmd.lb.rate-limit=1/s]}
        """

    @Test func `an unchanged file changes nothing, and its revision lacks what a command has set`() throws {
        let service = try deployed(keys)
        let sources: ProtectionSources = [
            Self.address: .key, "allow.from": .key, "lb.rate-limit": .label, "allow.to": .command,
        ]
        #expect(service.protectionSources == sources)
        let again = try deploy(keys, over: service)
        #expect(changes(again, over: service).isEmpty)
        #expect(Revision(2, of: again).services[0].spec.options.allowTo == nil)
    }

    @Test func `a file removes what a file has set, and anything with off`() throws {
        let service = try deployed(keys)
        let bare = try deploy(#"ports: ["5432:80"]"#, over: service)
        #expect(bare.services[0].spec.options.protections == ["allow.to": "none"])
        #expect(try deploy("x-swarmd: {allow.to: off}", over: service).services[0].spec.options.protections == [:])
    }

    @Test func `without a recorded source, the last revision decides`() throws {
        var service = try deployed(keys)
        service.protectionSources = nil
        let bare = try deploy(#"ports: ["5432:80"]"#, over: service, after: Revision(1, of: try file(keys)))
        #expect(bare.services[0].spec.options.protections == ["allow.to": "none"])
    }

    @Test func `a label that moves to x-swarmd is an update that restarts nothing`() throws {
        let service = try deployed("deploy: {labels: {com.swarmd.allow.from: web}}")
        let moved = try deploy("x-swarmd: {allow.from: web}", over: service)
        #expect(changes(moved, over: service) == [StackPlan.Change(kind: .service, name: "st_db", action: .update)])
    }
}
