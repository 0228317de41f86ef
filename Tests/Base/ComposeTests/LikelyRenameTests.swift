import SwarmModel
import Testing

@testable import Compose

struct LikelyRenameTests {
    private static let database: String = "image: 'postgres:17', volumes: ['data:/data']"

    private func stack(_ services: [String: String]) throws -> StackSpecs {
        let lines: [String] = services.map { "\($0): {\($1)}" }
        return try specs("{services: {\(lines.joined(separator: ", "))}, volumes: {data: {}, other: {}}}")
    }

    private func state(_ stacks: StackSpecs...) -> StackState {
        StackState(services: stacks.flatMap(\.services).map { Service(id: $0.spec.name, spec: $0.spec) })
    }

    @Test(arguments: [
        ("image: 'docker.io/library/postgres:18', volumes: ['data:/var/lib'], environment: [A=b]", true),
        (database + ", deploy: {replicas: 2}", true), ("image: mysql, volumes: ['data:/data']", false),
        (database + ", command: [backup]", false), (database + ", entrypoint: [backup]", false),
        ("image: postgres, volumes: ['data:/data:ro']", false), ("image: postgres, volumes: ['other:/data']", false),
        (database + ", deploy: {mode: replicated-job}", false),
    ])
    func `the image name, the command and the storage make a rename`(keys: String, isRename: Bool) throws {
        let old: StackSpecs = try stack(["old": Self.database])
        var new: StackSpecs = try stack(["new": keys])
        let warnings: [String] = new.markRenames(over: state(old), prunes: false, canWait: true)
        #expect(new.services[0].spec.awaitedServices == (isRename ? [old.services[0].spec.name] : []))
        #expect(warnings.count == (isRename ? 1 : 0))
        for word in ["_old", "_new", "_data", "--prune"] { #expect(warnings.allSatisfy { $0.contains(word) }) }
    }

    @Test(arguments: ["shared", "kept", "together", "pruned"])
    func `nothing waits where services share on purpose, or the old one goes first`(kind: String) throws {
        let old: StackSpecs = try stack(["old": Self.database + (kind == "shared" ? ", deploy: {replicas: 2}" : "")])
        var new: StackSpecs = try stack(
            ["new": Self.database].merging(kind == "kept" ? ["old": Self.database] : [:]) { $1 })
        let deployed: StackState = kind == "together" ? state(old, new) : state(old)
        #expect(new.markRenames(over: deployed, prunes: kind == "pruned", canWait: true).isEmpty)
        #expect(new.services.allSatisfy { $0.spec.awaitedServices.isEmpty })
    }

    @Test func `an unchanged file changes nothing, and warns while the old service is there`() throws {
        let (old, file): (StackSpecs, StackSpecs) = (
            try stack(["old": Self.database]), try stack(["new": Self.database])
        )
        var first: StackSpecs = file
        let warnings: [String] = first.markRenames(over: state(old), prunes: false, canWait: true)
        for (deployed, expected) in [(state(old, first), warnings), (state(first), [])] {
            var again: StackSpecs = file
            #expect(again.markRenames(over: deployed, prunes: false, canWait: true) == expected)
            #expect(again.services == first.services)
        }
        var both: StackSpecs = try stack(["old": Self.database, "new": Self.database])
        #expect(both.markRenames(over: state(old, first), prunes: false, canWait: true).isEmpty)
        #expect(both.services.allSatisfy { $0.spec.awaitedServices.isEmpty })
    }

    @Test func `pruning removes the old service before the deployment waits for the new one`() throws {
        let old: StackSpecs = try stack(["old": Self.database])
        var new: StackSpecs = try stack(["new": Self.database])
        _ = new.markRenames(over: state(old), prunes: false, canWait: true)
        let deployed: StackState = state(old, new)
        let plan: StackPlan = StackPlan(new, over: deployed, prune: .services)
        let order: DeploymentOrder = DeploymentOrder(new, plan, over: deployed, awaitsAll: true)
        #expect(order.removedFirst.map(\.name) == [old.services[0].spec.name])
    }

    @Test func `a swarm without the option gets only a warning`() throws {
        var new: StackSpecs = try stack(["new": Self.database])
        let deployed: StackState = state(try stack(["old": Self.database]))
        let warnings: [String] = new.markRenames(over: deployed, prunes: false, canWait: false)
        #expect(warnings.map { $0.contains("both will write") } == [true])
        #expect(new.services[0].spec.awaitedServices.isEmpty)
    }
}
