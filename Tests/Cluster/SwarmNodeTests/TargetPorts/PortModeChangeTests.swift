import LoadBalancer
import SwarmCore
import Testing

@testable import SwarmNode

@Suite struct PortModeChangeTests {
    @Test(arguments: [false, true], [false, true])
    func `a port that changes its mode has one owner, which serves if any does`(meshServes: Bool, hostServes: Bool) {
        let task = IPv4Address(0x0a00_0005)
        let mesh = PublishedPort(
            transport: .tcp, publishedPort: 80, targetPort: 80, mode: .ingress, backends: meshServes ? [task] : [])
        let host = PublishedPort(
            transport: .tcp, publishedPort: 80, targetPort: 80, mode: .host, backends: hostServes ? [task] : [])
        let other = PublishedPort(transport: .udp, publishedPort: 80, targetPort: 80, mode: .host, backends: [task])
        let merged = PortModeChange.merge(mesh: [mesh], host: [host, other])
        #expect(merged == [hostServes && !meshServes ? host : mesh, other])
    }
}
