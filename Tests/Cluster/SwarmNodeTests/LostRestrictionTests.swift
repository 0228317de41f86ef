import SwarmModel
import Testing

@testable import SwarmNode

@Suite struct LostRestrictionTests {
    private func spec(_ labels: [String: String], binds source: String = "/var/run/docker.sock") -> ServiceSpec {
        var spec = ServiceSpec(name: "db", labels: labels)
        spec.taskTemplate.containerSpec = ContainerSpec(image: "busybox")
        spec.taskTemplate.containerSpec?.mounts = [Mount(type: "bind", source: source, target: "/target")]
        return spec
    }

    @Test func `removing an allow list is reported, and changing one is not`() {
        let old = spec([AllowRule.label: "web"])
        #expect(LostRestrictions.warnings(from: old, to: spec([:])).first?.contains("allow.from") == true)
        #expect(LostRestrictions.warnings(from: old, to: spec([AllowRule.label: "api"])).isEmpty)
        #expect(LostRestrictions.warnings(from: spec([:]), to: spec([:])).isEmpty)
    }

    @Test func `removing a role is reported while the socket is still mounted`() {
        let old = spec(["com.swarmd.api.role": "viewer"])
        #expect(LostRestrictions.warnings(from: old, to: spec([:])).first?.contains("role admin") == true)
        #expect(LostRestrictions.warnings(from: old, to: spec([:], binds: "/srv")).isEmpty)
    }
}
