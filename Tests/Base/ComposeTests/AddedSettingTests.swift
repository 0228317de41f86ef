import SwarmModel
import Testing

@testable import Compose

struct AddedSettingTests {
    private func stack(_ keys: String) throws -> StackSpecs { try specs("services: {a: {image: x, \(keys)}}") }

    @Test(arguments: [
        ("'127.0.0.1:5432:5432', '80:80', '0.0.0.0:81:81'", "0.0.0.0:81,127.0.0.1:5432", 3),
        ("'127.0.0.1:53:53/udp', '[::1]:53:53/udp'", "127.0.0.1:53/udp,[::1]:53/udp", 1),
        ("'0.0.0.0:53:53/udp', '0.0.0.0:81:81', '[::]:81:81'", "0.0.0.0:53/udp", 2),
        ("'10.0.0.1:98-101:98-101'", "10.0.0.1:98-101", 4), ("'127.0.0.1::80'", "127.0.0.1::80", 1),
        ("{host_ip: '::1', target: 80, published: 81, mode: host}", "[::1]:81", 1),
    ])
    func `an address applies to its own port`(ports: String, label: String, count: Int) throws {
        let spec = try stack("ports: [\(ports)]").services[0].spec
        #expect(spec.labels?[PortAddress.label] == label && spec.endpointSpec?.ports?.count == count)
    }

    @Test(arguments: [
        ("ports: ['127.0.0.1:80:80']", "ports: ['80:80']"), ("shm_size: 1gb", ""), ("cpu_quota: 50000", ""),
        ("security_opt: ['no-new-privileges:true']", ""), ("network_mode: none", ""),
        ("pre_stop: [{command: [nginx, -s, quit]}]", ""),
        ("volumes: [{type: volume, target: /v, volume: {labels: {a: b}}}]", "volumes: [/v]"),
    ])
    func `a deployed service keeps its behavior until it is switched`(keys: String, asBefore: String) throws {
        let (old, new) = (try stack(asBefore).services[0].spec, try stack(keys).services[0].spec)
        #expect(old != new)
        for (deployed, expected) in [([], new), ([old], old), ([new], new)] {
            var specs = try stack(keys)
            let warnings = specs.keepBehavior(of: deployed) + specs.warnings
            #expect(specs.services[0].spec == expected)
            #expect(warnings.map { $0.message.contains("--apply-all-keys") } == (expected == old ? [true] : []))
        }
    }

    @Test(arguments: [
        ("ports: ['127.0.0.1:80:80']", "ports: ['80:80']", 1), ("cpu_quota: 50000", "", 1), ("shm_size: 1gb", "", 0),
        ("security_opt: ['no-new-privileges:true']", "", 1), ("network_mode: none", "", 1),
    ])
    func `a key that begins to restrict a deployed service is named once`(keys: String, old: String, count: Int) throws
    {
        let specs = try stack(keys)
        #expect(specs.newRestrictions(of: [try stack(old).services[0].spec]).count == count)
        #expect(specs.newRestrictions(of: specs.services.map(\.spec)).isEmpty && specs.newRestrictions(of: []).isEmpty)
    }

    @Test func `a new port of a deployed service gets its address`() throws {
        var specs = try stack("ports: ['127.0.0.1:80:80', '127.0.0.1:81:81']")
        _ = specs.keepBehavior(of: [try stack("ports: ['80:80']").services[0].spec])
        #expect(specs.services[0].spec.labels?[PortAddress.label] == "127.0.0.1:81")
    }

    @Test(arguments: [
        "privileged: true", "network_mode: host", "security_opt: ['seccomp:unconfined']", "shm_size: big",
    ])
    func `a privilege or a bad value only warns`(keys: String) throws {
        #expect(try stack(keys).services[0].spec == stack("").services[0].spec && stack(keys).warnings.count == 1)
    }
}
