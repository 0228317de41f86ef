import NameService
import Ports
import SwarmModel
import SwarmNode
import Testing

@testable import SwarmDaemon

@Suite struct ResolverInheritanceTests {
    private func file(_ own: DNSConfig, isOnOverlay: Bool = true, hostOptions: String = "edns0") -> String? {
        let host = ResolverConfiguration(parsing: "nameserver 127.0.0.53\nsearch corp.example\noptions \(hostOptions)")
        var spec = ContainerSpec(image: "busybox")
        spec.dnsConfig = own
        var request = ContainerRequest(id: "c", name: "c", image: "busybox", spec: spec, labels: [:], network: .none)
        request.resolvConf = own.resolverFile(isOnOverlay: isOnOverlay)
        return request.inheriting(host).resolvConf
    }

    @Test func `a container inherits the host's search domains and options`() {
        let head = "nameserver 127.0.0.11\nsearch corp.example\n"
        #expect(file(DNSConfig()) == head + "options ndots:0 edns0\n")
        #expect(file(DNSConfig(nameservers: ["192.0.2.1"]), hostOptions: "ndots:2") == head + "options ndots:2\n")
    }

    @Test func `a container's own settings replace the host's`() {
        let own = DNSConfig(nameservers: ["192.0.2.1"], search: ["own.example"], options: ["rotate"])
        #expect(file(own, isOnOverlay: false) == "nameserver 192.0.2.1\nsearch own.example\noptions rotate\n")
    }
}
