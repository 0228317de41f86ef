import LoadBalancer
import Overlay
import SwarmModel
import Testing

@testable import SwarmDaemon

@Suite struct OwnHostPortsTests {
    private let configuration: DaemonConfiguration
    private var record: NodeRecord = NodeRecord(nodeID: "a", dataPathPort: 4790, isFounder: true)

    init() throws {
        let arguments: [String] = [
            "--dashboard-addr=127.0.0.1:9000", "--metrics-addr=[::1]:9323", "--host=tcp://:2375", "--insecure-tcp",
        ]
        configuration = try DaemonConfiguration(arguments: arguments, environment: [:], fileText: nil)
        record.listenAddress = "0.0.0.0:3377"
    }

    @Test func `the swarm's ports count only in a swarm`() {
        let listeners: [String] = ["2375/tcp", "[::1]:9323/tcp", "127.0.0.1:9000/tcp"]
        let swarm: [String] = ["3377/tcp", "2378/tcp", "4790/udp", "7946/tcp", "7946/udp", "7947/udp", "7948/udp"]
        #expect(SwarmDaemon.OwnHostPorts(configuration, nil).all.keys.map(\.description) == listeners)
        #expect(SwarmDaemon.OwnHostPorts(configuration, record).all.keys.map(\.description) == swarm + listeners)
    }

    @Test(arguments: [(9000, "ingress", true), (9000, "host", false), (7946, "host", true), (4790, "ingress", false)])
    func `a service cannot gain a conflict, and can be updated with one`(number: Int, mode: String, isRefused: Bool) {
        let ports: [PortConfig] = [PortConfig(targetPort: 80, publishedPort: UInt32(number), publishMode: mode)]
        let own = SwarmDaemon.OwnHostPorts(configuration, record)
        #expect((own.refusal(of: ports, stored: []) != nil) == isRefused)
        #expect(own.refusal(of: ports, stored: ports) == nil)
    }
}
