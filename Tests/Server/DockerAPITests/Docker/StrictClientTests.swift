import NIOHTTP1
import Ports
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import DockerAPI

/// From 29 on, Docker's client parses addresses and ports (moby's `api/types`), and one bad text fails a whole answer.
@Suite struct StrictClientTests {
    @Test(
        arguments: [
            ("192.0.2.1", true), ("2001:db8::1", true), ("fe80::1%eth0", true), ("::ffff:192.0.2.1", true),
            ("192.0.2.1:53", false), ("dns.example.com", false), ("192.0.2.01", false), ("192.0.2.1%eth0", false),
            ("fe80::1%", false), ("<nil>", false), ("", false),
        ] as [(String, Bool)])
    func `an address is what Go takes for one`(text: String, isAddress: Bool) {
        #expect(DockerForm.isAddress(text) == isAddress)
    }

    @Test(
        arguments: [
            (["80", "80/TCP", "80/"], ["80/tcp"]), (["53-54/udp", "54/udp"], ["53/udp", "54/udp"]),
            (["$PORT", "70000", "9-8", "1/icmp", "", "/"], []),
        ] as [([String], [String])])
    func `exposed ports are single ports`(texts: [String], ports: [String]) {
        #expect(ContainerPortRange.singlePorts(texts) == ports)
    }

    @Test func `ranges expand to a limited number of ports`() {
        let ports: [String] = ContainerPortRange.singlePorts(["0-65535/tcp", "0-65535/udp"])
        #expect(ports.count == ContainerPortRange.expandedMax)
    }

    @Test func `a stored container shows no range of ports, and no name for an address`() async {
        let api: TestAPI = TwoStacks.api(.admin) { runtime in
            runtime.storedContainers[0].imagePorts = ["33060-33061/tcp"]
            runtime.storedContainers[0].request?.spec.dnsConfig = DNSConfig(nameservers: ["dns.example", "192.0.2.1"])
        }
        let body: String = await api.call(.GET, "/containers/ours_container/json").body
        #expect(body.contains(#""ExposedPorts":{"33060/tcp":{},"33061/tcp":{}}"#))
        #expect(body.contains(#""Dns":["192.0.2.1"]"#))
    }

    @Test(arguments: ["/services", "/services/s1", "/tasks", "/tasks/t1"])
    func `a stored name server that is no address is left out`(path: String) async {
        var container = ContainerSpec(image: "busybox")
        container.dnsConfig = DNSConfig(nameservers: ["dns.example", "192.0.2.1"])
        var service = Service(id: "s1", spec: ServiceSpec(name: "web"))
        service.spec.taskTemplate = TaskSpec(containerSpec: container)
        service.previousSpec = service.spec
        let task = SwarmTask(id: "t1", spec: service.spec.taskTemplate, serviceID: "s1", slot: 1)
        let body: String = await TestAPI(objects: [.service(service), .task(task)]).call(.GET, path).body
        #expect(body.contains("192.0.2.1"))
        #expect(!body.contains("dns.example"))
    }

    @Test(arguments: [("dns.example", true), ("192.0.2.1", false)])
    func `whoever gives such a name server is warned`(server: String, isWarned: Bool) async {
        let spec = #"{"Image":"busybox","DNSConfig":{"Nameservers":["\#(server)"]}}"#
        let service = #"{"Name":"web","TaskTemplate":{"ContainerSpec":\#(spec)}}"#
        let (status, body) = await TestAPI().call(.POST, "/services/create", service)
        #expect(status == 201)
        #expect(body.contains("Nameservers other than IP addresses") == isWarned)
    }

    @Test func `a service without a virtual IP has an empty one`() async {
        let body: String = await TwoStacks.api(.admin).call(.GET, "/networks/ours_network?verbose=true").body
        #expect(body.contains(#""VIP":"""#))
    }
}
