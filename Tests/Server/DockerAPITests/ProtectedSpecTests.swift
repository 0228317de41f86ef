import SwarmModel
import Testing

@testable import DockerAPI

struct ProtectedSpecTests {
    private var stored = Service(id: "s")
    private var file = ServiceSpec(name: "db", labels: [StackLabel.namespace: "shop", StackLabel.image: "db"])

    init() {
        file.taskTemplate.containerSpec = ContainerSpec(image: "db")
        stored.spec = file
        stored.spec.writeOutTaskDefaults()
        for key in ["allow.from", "allow.to"] { stored.spec.labels?["com.swarmd." + key] = "none" }
        stored.spec.labels?["com.swarmd.publish.from"] = "10.0.0.0/8"
        stored.protectionSources = ["allow.from": .label, "allow.to": .key, "publish.from": .command]
    }

    private func left(by spec: ServiceSpec, listed: ProtectionSources = [:]) -> [String] {
        ProtectedSpec(spec, replacing: stored, listed: listed, by: .daemon).spec.options.protections.keys.sorted()
    }

    @Test mutating func `Docker's deployment removes only the labels of a file, and becomes their source`() {
        #expect(left(by: file) == ["allow.to", "publish.from"])
        file.labels?["com.swarmd.allow.to"] = "off"
        file.labels?["com.swarmd.lb.rate-limit"] = "1/s"
        let result = ProtectedSpec(file, replacing: stored, listed: [:], by: .daemon)
        #expect(result.spec.options.allowTo == nil && result.principal.protectionSources == ["lb.rate-limit": .label])
        #expect(result.notice?.hasPrefix("service db keeps publish.from,") == true)
    }

    @Test mutating func `a client that has not read the labels removes nothing`() {
        file.labels?[StackLabel.image] = nil
        var (absent, replaced) = (stored.spec, stored.spec)
        (absent.labels, replaced.labels) = (nil, ["team": "a"])
        for spec in [file, absent, replaced] { #expect(left(by: spec) == ["allow.from", "allow.to", "publish.from"]) }
    }

    @Test mutating func `an edit of the stored spec, and a plan of swarmctl, are complete`() {
        var edited = stored.spec
        edited.labels?["com.swarmd.allow.to"] = nil
        #expect(left(by: edited) == ["allow.from", "publish.from"])
        file.labels?["com.swarmd.allow.from"] = "web"
        #expect(left(by: file, listed: ["allow.from": .key]) == ["allow.from"])
    }
}
