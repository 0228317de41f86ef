import Admission
import Store
import SwarmCore
import SwarmModel
import Testing

struct RemedyTests {
    enum Need: CaseIterable {
        case network, secret, config, volume, image, runtime, priority, egress

        func spec(in stack: String?) -> ServiceSpec {
            TestSwarm.spec((stack ?? "lone") + "_web", stack: stack) { spec in
                switch self {
                case .network: spec.join("vault_default")
                case .secret: spec.container.secrets = [SecretReference(secretID: "vault_key", secretName: "vault_key")]
                case .config: spec.container.configs = [ConfigReference(configID: "vault_cfg", configName: "vault_cfg")]
                case .volume: spec.mountVolume("vault_data")
                case .image: spec.container.image = "vault_base"
                case .runtime: spec.setOption("container.runtime", "kata")
                case .priority: spec.setOption("placement.priority", "7")
                case .egress: spec.setOption("allow.to", "10.1.0.0/16:25,[fd00::/8]:53/udp,internet:443")
                }
            }
        }
    }

    private var swarm = TestSwarm()

    init() throws {
        let labels = TestSwarm.labels("vault")
        swarm.addNetwork("vault_default", stack: "vault")
        swarm.add(.secret(Secret(id: "vault_key", spec: SecretSpec(name: "vault_key", labels: labels))))
        swarm.add(.config(Config(id: "vault_cfg", spec: ConfigSpec(name: "vault_cfg", labels: labels))))
        var policy = StackPolicy(level: .baseline)
        (policy.allowTo, policy.maxPriority) = ("internet:443", 0)
        try swarm.set(policy, for: StackPolicy.defaultName)
    }

    private func refusals(_ spec: ServiceSpec) -> [Violation] {
        let stack = spec.labels?[StackLabel.namespace]
        return swarm.verdict(spec, as: Principal(.daemon, role: .deployer, stacks: stack.map { [$0] })).refusals
    }

    /// The words after `policy set` in each remedy.
    private func commands(_ spec: ServiceSpec) -> [[String]] {
        refusals(spec).flatMap { $0.remedy.split(separator: "`") }.filter { $0.hasPrefix("swarmctl policy set ") }
            .map { $0.replacing("\"", with: "").split(separator: " ").dropFirst(3).map(String.init) }
    }

    @Test(arguments: Need.allCases) mutating func `a remedy admits the request, and nobody else`(need: Need) throws {
        let all = commands(need.spec(in: "shop"))
        let words = try #require(all.first)
        #expect(all.count == 1 && words.count == 3 && words.last == "shop")
        var policy = StackPolicy()
        switch words[0] {
        case "--share": policy.shared = [words[1]]
        case "--allow-to": policy.allowTo = words[1]
        default: policy.maxPriority = Int(words[1])
        }
        try swarm.set(policy, for: words[2])
        #expect(refusals(need.spec(in: "shop")).isEmpty && !refusals(need.spec(in: "blog")).isEmpty)
        for other in Need.allCases where other != need { #expect(!refusals(other.spec(in: "shop")).isEmpty) }
    }

    @Test(arguments: Need.allCases.filter { $0 != .image })
    func `a service outside stacks is sent into one, and not to the default policy`(need: Need) {
        #expect(commands(need.spec(in: nil)).map(\.last) == ["STACK"])
    }

    @Test(arguments: ["*", "vault_*", "v{{.Task.Slot}}", "{{.Node.Hostname}}", "a$(reboot)", "a --default"])
    func `a caller cannot put a pattern or a command into a remedy`(name: String) {
        let spec = TestSwarm.spec { $0.mountVolume(name) }
        #expect(!refusals(spec).isEmpty && commands(spec).isEmpty)
    }
}
