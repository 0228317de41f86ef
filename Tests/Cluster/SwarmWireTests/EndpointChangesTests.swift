import Dispatching
import SwarmCore
import SwarmNode
import SwarmWire
import Testing

@Suite struct EndpointChangesTests {
    @Test func `one task of a thousand travels in a few hundred bytes`() throws {
        var old = ServiceEndpoints(id: "s", name: "web", isRoundRobin: false)
        for number in 0..<1000 as Range<UInt32> {
            old.endpoints.put(
                TaskEndpoint(
                    taskID: "t\(number)", nodeID: "n", taskName: "web.\(number)", containerID: "", hostname: "",
                    addresses: ["net": IPv4Address(number)]))
        }
        var new = old
        new.endpoints[id: "t5"]?.isServing = false
        new.endpoints.remove(id: "t700")
        var delta = AssignmentDelta()
        delta.endpointChanges = [try #require(EndpointChanges(from: old, to: new))]
        let session = SessionID(leader: LeaderClaim(epoch: 0, term: 1, nodeID: "m"), number: 1)
        let update = AssignmentUpdate(session: session, base: .version(1), version: 2, delta: delta, managers: [])
        let bytes = try PeerMessageCodec.encode(.toAgent(.update(update)))
        #expect(bytes.count < 400)
        #expect(try PeerMessageCodec.decode(bytes) == .toAgent(.update(update)))
    }
}
