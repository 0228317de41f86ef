import Ports
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

@Suite struct AddressRangeTests {
    @Test func `containers of a local network get addresses of its range, without those that others have`() throws {
        let subnet = try #require(IPv4Subnet("192.168.9.0/24"))
        var network = LocalNetwork(
            id: "n", name: "ranged", subnet: subnet, gateway: subnet.network.advanced(by: 1), createdAt: .zero)
        network.range = IPv4Subnet("192.168.9.64/30")
        network.reserved = ["printer": subnet.network.advanced(by: 65)]
        var machine = StandaloneMachine(subnet: AgentFacts.defaultLocalSubnet)
        let now = Instant(nanoseconds: 1)
        _ = machine.receive(.found([], [network]), at: now)
        var (given, refusals): ([String], [String]) = ([], [])
        for id in ["a", "b", "c", "d"] {
            var request = ContainerRequest(id: id, name: id, image: "busybox", spec: ContainerSpec())
            var wishes = StandaloneContainer()
            wishes.endpoints = [StandaloneEndpoint(networkID: "n", networkName: "ranged", isOverlay: false)]
            request.standalone = wishes
            var info = ContainerInfo(
                id: id, name: id, image: "busybox", imageID: "", labels: [:], state: .created, createdAt: .zero)
            info.request = request
            _ = machine.receive(.created(info), at: now)
            for case .answer(_, let error?) in machine.receive(.start(containerID: id, ticket: 1), at: now) {
                refusals.append(error.message)
            }
            given += (machine.members[id]?.wishes.endpoints ?? []).compactMap { $0.address?.address.description }
        }
        #expect(given == ["192.168.9.64", "192.168.9.66", "192.168.9.67"])
        #expect(refusals.count == 1 && refusals.first?.contains("no available IPv4 addresses") == true)
    }
}
