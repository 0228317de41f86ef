import SwarmCore
import SwarmModel
import Testing

@testable import Compose

struct ProxyRetentionTests {
    private func file(path: String = "/ok") -> String {
        """
        services:
          web: {image: x, x-swarmd: {mesh: {}}}
          api: {image: x, x-swarmd: {mesh: {port: 8080, allow: [{from: web, paths: [\(path)]}]}}}
        """
    }

    private func formerTexts(stack: String) throws -> [String] {
        let mesh = MeshStack(try load(file()).document, stack: stack)
        return mesh.members.map {
            EnvoyConfiguration(member: $0, stack: stack, servers: mesh.servers(for: $0)).bootstrap.compact
        }
    }

    /// The stack as release 0.4 deploys it.
    private func formerState() throws -> StackState {
        var stack: StackSpecs = try specs(file())
        for (name, text) in zip(["st_api-mesh", "st_web-mesh"], try formerTexts(stack: "st")) {
            let config: Int = try #require(stack.configs.firstIndex { $0.name == name })
            stack.configs[config].data = String(decoding: Base64.encode(Array(text.utf8)), as: UTF8.self)
            let proxy: Int = try #require(stack.services.firstIndex { $0.spec.name == name })
            stack.services[proxy].spec.taskTemplate.containerSpec?.args?.removeLast(EnvoyAdditions.arguments.count)
        }
        return VersionTests.deployed(stack)
    }

    private func restarts(_ stack: StackSpecs, over state: StackState) -> [String] {
        StackPlan(StackVersions.resolve(stack, over: state), over: state).changes.filter(\.restartsTasks).map(\.name)
    }

    @Test func `without the additions, the configuration has the checksum of release 0.4`() throws {
        let sums: [UInt32] = try formerTexts(stack: "m").map { $0.utf8.reduce(UInt32(0)) { $0 &* 31 &+ UInt32($1) } }
        #expect(sums == [3_693_460_862, 4_131_127_725])
    }

    @Test func `an unchanged file restarts no proxy of an earlier release, and names the way to switch`() throws {
        var (stack, state): (StackSpecs, StackState) = (try specs(file()), try formerState())
        #expect(restarts(stack, over: state).sorted() == ["st_api-mesh", "st_web-mesh"])
        let warning: String? = ProxyRetention.apply(to: &stack, over: state)
        #expect(restarts(stack, over: state) == [] && warning?.contains("--apply-all-keys") == true)
        stack = try specs(file())
        state = VersionTests.deployed(stack)
        let later: String? = ProxyRetention.apply(to: &stack, over: state)
        #expect(restarts(stack, over: state) == [] && later == nil)
    }

    @Test func `a proxy whose rules change gets the additions, and no other restarts`() throws {
        let (wanted, state): (StackSpecs, StackState) = (try specs(file(path: "/new")), try formerState())
        var stack: StackSpecs = wanted
        _ = ProxyRetention.apply(to: &stack, over: state)
        #expect(restarts(stack, over: state) == ["st_api-mesh"])
        #expect(stack.configs.first { $0.name == "st_api-mesh" } == wanted.configs.first { $0.name == "st_api-mesh" })
    }
}
