import SwarmCore
import SwarmModel
import Testing

@testable import SwarmCLI

@Suite struct UnmatchedRemovalTests {
    /// By the flag of `service update`: what is added, how the warning lists it, and a value that matches nothing.
    private static let values: [String: (added: String, listed: String, absent: String)] = [
        "config": ("c", "c", "x"), "secret": ("s", "s", "x"), "network": ("n", "n", "m"),
        "constraint": ("node.role==worker", "node.role==worker", "node.role == worker"),
        "container-label": ("a=1", "a", "a=1"), "label": ("a=1", "a", "A"), "env": ("A=secret", "A", "B"),
        "dns": ("10.0.0.1", "10.0.0.1", "10.0.0.2"), "dns-option": ("ndots:2", "ndots:2", "ndots"),
        "dns-search": ("a.test", "a.test", "b.test"), "group": ("5", "5", "6"),
        "host": ("db:10.0.0.1", "db:10.0.0.1", "db:10.0.0.2"), "mount": ("src=v,dst=/d/", "/d", "v"),
        "placement-pref": ("spread=node.labels.a", "spread=node.labels.a", "spread=node.labels.b"),
        "publish": ("published=80,target=81,mode=host", "target=81,protocol=tcp,mode=host", "81"),
        "sysctl": ("net.a=1", "net.a", "net.b"), "ulimit": ("nofile=9", "nofile", "nproc"),
    ]
    private static let references: ReferenceTable = ReferenceTable(
        networks: ["n": "id-n", "m": "id-m"], secrets: ["s": "id-s"], configs: ["c": "id-c"])

    private func change(_ words: String...) throws -> ServiceChange {
        ServiceChange(flags: try FlagParser(ServiceFlags.update).parse(words), references: Self.references)
    }

    @Test func `every flag that removes is covered here`() {
        func flags(_ command: Command, _ path: String) -> [String] {
            command.flags.filter { $0.name.hasSuffix("-rm") }.map { "\(path) --\($0.name)" }
                + command.children.flatMap { flags($0, path + " " + $0.name) }
        }
        let failing: [String] = [" node update --label-rm", " service update --generic-resource-rm"]
        let covered: [String] = Self.values.keys.map { " service update --\($0)-rm" } + failing
        #expect(Set(flags(SwarmCommand.root, "")) == Set(covered))
    }

    @Test(arguments: values.keys.sorted())
    func `a flag that matches nothing lists what it could remove, and that matches`(name: String) throws {
        let (added, listed, absent) = try #require(Self.values[name])
        let spec: ServiceSpec = try change("--\(name)-add", added).apply(to: ServiceSpec(name: "web"))
        let found: [UnmatchedRemoval] = try change("--\(name)-rm", listed, "--\(name)-rm", absent)
            .unmatchedRemovals(in: spec)
        #expect(
            found.map(\.description) == [
                "Warning: --\(name)-rm \(absent) matches nothing, so it has no effect. It can remove: \(listed)"
            ])
    }

    @Test func `a generic resource that is not there fails with those that are`() throws {
        let spec: ServiceSpec = try change("--generic-resource-add", "gpu=1").apply(to: ServiceSpec(name: "web"))
        let error: SwarmError? = #expect(throws: SwarmError.self) {
            try change("--generic-resource-rm", "ssd").apply(to: spec)
        }
        #expect(error?.message.hasSuffix("It can remove: gpu") == true)
    }
}
