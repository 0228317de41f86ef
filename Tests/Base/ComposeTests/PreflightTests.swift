import SwarmModel
import Testing

@testable import Compose

/// What is found out before a deployment changes anything, and what it then waits for.
@Suite struct PreflightTests {
    @Test(arguments: ["''", "'true'", "'false'"])
    func `a network that exists without the wanted encryption is named`(value: String) throws {
        let network = "networks: {n: {driver_opts: {encrypted: \(value)}}}"
        let specs = try specs("services: {a: {image: x, networks: [n]}}\n" + network)
        let clear = StackState(networks: [Network(id: "n", spec: NetworkSpec(name: "st_n"))])
        #expect(UnappliedEdits(specs, over: clear).warnings.joined().contains("stays clear text"))
        let encrypted = StackState(networks: specs.networks.map { Network(id: "n", spec: $0) })
        #expect(UnappliedEdits(specs, over: encrypted).warnings == [])
    }

    /// The services that are sent while no task ever starts.
    private func sent(_ specs: StackSpecs, over state: StackState = StackState(), waits: Bool) -> [String] {
        var rollout = StackRollout(specs, StackPlan(specs, over: state), over: state, awaitsAll: waits)
        var result: [String] = []
        while case let ready = rollout.next(), !ready.isEmpty {
            result += ready
            for key in ready { rollout.receive(.applied(key)) }
        }
        return result
    }

    @Test func `a detached deployment waits only for health and completion`() throws {
        let specs = try specs(
            """
            services:
              app: {image: x, depends_on: [db, elsewhere]}
              db: {image: x}
              late: {image: x, depends_on: {db: {condition: service_healthy}}}
            """)
        #expect(sent(specs, waits: false) == ["db", "app"])
        #expect(sent(specs, waits: true) == ["db"])
    }

    @Test func `a cycle of depends_on does not block`() throws {
        let specs = try specs("services: {a: {image: x, depends_on: [b, a]}, b: {image: x, depends_on: [a]}}")
        #expect(sent(specs, waits: false) == ["b", "a"])
        #expect(sent(specs, waits: true) == ["b"])
    }

    @Test func `a renamed config does not make a detached deployment wait`() throws {
        func stack(_ name: String) throws -> StackSpecs {
            let services = "services: {a: {image: x, configs: [c]}, b: {image: x, configs: [c]}}"
            return try specs("\(services)\nconfigs: {c: {name: \(name), content: text}}")
        }
        let state = VersionTests.deployed(try stack("c1"))
        #expect(sent(try stack("c2"), over: state, waits: false) == ["a", "b"])
        #expect(sent(try stack("c2"), over: state, waits: true) == ["a"])
    }
}
