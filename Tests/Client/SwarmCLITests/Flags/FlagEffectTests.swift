import SwarmCLI
import SwarmCore
import SwarmModel
import Testing

/// No flag of `service update` is accepted without effect.
struct FlagEffectTests {
    /// The verb reads these itself, since they say how the spec is sent or awaited.
    private static let ofTheVerb: Set<String> = [
        "detach", "quiet", "rollback", "no-resolve-image", "with-registry-auth",
    ]
    private static let references = ReferenceTable(
        networks: ["old": "1", "new": "2"], secrets: ["old": "3", "new": "4"], configs: ["old": "5", "new": "6"])
    /// It has something for each flag to remove.
    private static let creation: String = """
        --name web --env old=1 --label old=1 --container-label old=1 --config old --secret old --constraint old \
        --dns 192.0.2.1 --dns-option old --dns-search old --generic-resource old=1 --group old --host old:192.0.2.1 \
        --mount src=v,dst=/old --network old --placement-pref spread=old --publish 80 --sysctl old=1 \
        --ulimit nofile=1 busybox
        """
    /// For a flag whose value the common ones do not suit.
    private static let values: [String: String] = [
        "dns-rm": "192.0.2.1", "mount-rm": "/old", "placement-pref-rm": "spread=old", "publish-rm": "80",
        "ulimit-rm": "nofile", "dns-add": "192.0.2.2", "host-add": "new:192.0.2.2", "mount-add": "src=w,dst=/new",
        "placement-pref-add": "spread=new", "ulimit-add": "nproc=7", "credential-spec": "file://new",
        "config-add": "new", "secret-add": "new", "network-add": "new", "env-add": "new=7",
    ]
    private static let commonValues: [String] = [
        "true", "7", "7s", "7%", "new=7", "7/s", "7%:7m", "192.0.2.7", "192.0.2.7:7", "7/new", "/new", "new:7%",
        "new:7",
        "@daily", "7d", "7m", "7h",
    ]

    private func spec(_ line: String) throws -> ServiceSpec {
        let words: [String] = line.split(separator: " ").map(String.init)
        let parsed = try FlagParser(ServiceFlags.create, interspersed: false).parse(words)
        return try ServiceCreation(flags: parsed, arguments: parsed.arguments, references: Self.references).spec()
    }

    @Test func `each flag alone changes the spec, or is refused`() throws {
        let old: ServiceSpec = try spec(Self.creation)
        var refused: [String] = []
        for flag in ServiceFlags.update where !Self.ofTheVerb.contains(flag.name) {
            var values: [String] = Self.values[flag.name].map { [$0] } ?? (flag.name.hasSuffix("-rm") ? ["old"] : [])
            values += ServiceOptionTable.rows.first { $0.flag == flag.name }?.syntax.suggestions ?? []
            let value: String? = (values + Self.commonValues).first { $0 != "off" && flag.kind.refusal(of: $0) == nil }
            guard let value else {
                Issue.record("--\(flag.name) needs a value in this test")
                continue
            }
            do {
                let new = try ServiceLine.update(old, "--\(flag.name)=\(value)", references: Self.references)
                #expect(new != old, "--\(flag.name)=\(value)")
            } catch is SwarmError {
                refused.append(flag.name)
            }
        }
        #expect(
            refused.sorted() == [
                "fault-for", "max-concurrent", "primary-hand-over", "primary-interval", "ready-failures",
                "ready-interval", "ready-timeout",
            ])
    }

    @Test func `log options join the service's own, with its driver or without one`() throws {
        let plain: ServiceSpec = try spec("--log-opt max-size=1m busybox")
        #expect(plain.taskTemplate.logDriver == Driver(options: ["max-size": "1m"]))
        #expect(try ServiceLine.update(plain, "--log-opt", "max-size=").taskTemplate.logDriver == nil)
        let own: ServiceSpec = try spec("--log-driver syslog --log-opt tag=a busybox")
        let more: Driver? = try ServiceLine.update(own, "--log-opt", "mode=blocking").taskTemplate.logDriver
        #expect(more == Driver(name: "syslog", options: ["tag": "a", "mode": "blocking"]))
        #expect(try ServiceLine.update(own, "--log-driver", "local").taskTemplate.logDriver == Driver(name: "local"))
        #expect(try ServiceLine.update(own, "--log-driver", "").taskTemplate.logDriver == nil)
    }

    @Test func `a flag that depends on the service works only where it means something`() throws {
        let unchecked: ServiceSpec = try spec("--no-healthcheck --ready-tcp 80 --mode global busybox")
        #expect(
            try ServiceLine.update(unchecked, "--no-healthcheck=false").taskTemplate.containerSpec?.healthcheck == nil)
        #expect(try ServiceLine.update(unchecked, "--ready-failures", "5").options.readyFailures == 5)
        #expect(throws: SwarmError.self) { try ServiceLine.update(unchecked, "--replicas-max-per-node", "2") }
        #expect(throws: SwarmError.self) { try spec("--ready-interval 1s busybox") }
    }
}
