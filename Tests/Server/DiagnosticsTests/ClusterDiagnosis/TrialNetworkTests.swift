import Diagnostics
import LoadBalancer
import NameService
import Overlay
import SwarmCore
import SwarmNode
import Testing

@Suite struct TrialNetworkTests {
    private func trial(beside desired: DesiredNetworking, routes: [IPv4Subnet] = []) -> TrialNetwork? {
        var generator = SystemRandomNumberGenerator()
        return TrialNetwork(beside: desired, routes: routes, address: nil, targetPort: 80, using: &generator)
    }

    @Test func `it gives way to a network or a port that comes later`() throws {
        let first = try #require(trial(beside: DesiredNetworking()))
        let (alone, names) = first.merged(into: DesiredNetworking(), NameSpaceView())
        var network = try #require(alone.networks[TrialNetwork.id])
        #expect(names.scopes[TrialNetwork.id]?.forwardsUpstream == false)
        (network.id, network.vni) = ("users", 1)
        let overlapping = DesiredNetworking(networks: ["users": network])
        #expect(first.merged(into: overlapping, NameSpaceView()).0 == overlapping)
        #expect(trial(beside: overlapping)?.merged(into: overlapping, NameSpaceView()).0.networks.count == 2)
        var port = PublishedPort(
            transport: .tcp, publishedPort: first.port, targetPort: 1, mode: .ingress, backends: [])
        port.hostAddress = IPv4Address("192.0.2.1")
        let publishing = DesiredNetworking(publishedPorts: [port])
        #expect(first.merged(into: publishing, NameSpaceView()).0 == publishing)
    }

    @Test func `it takes no subnet that the host routes`() throws {
        #expect(trial(beside: DesiredNetworking(), routes: [try #require(IPv4Subnet("192.0.0.0/4"))]) == nil)
    }
}
