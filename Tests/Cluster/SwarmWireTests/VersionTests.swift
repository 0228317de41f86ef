import Dispatching
import Membership
import SwarmCore
import SwarmModel
import SwarmNode
import SwarmWire
import Testing

/// Bytes from other releases.
@Suite struct VersionTests {
    private let claim = LeaderClaim(epoch: 1, term: 2, nodeID: "m")

    private func request(_ request: ControlRequest) -> PeerMessage {
        .request(number: 7, request, freshTokens: nil, leader: claim)
    }

    @Test func `the first datagram of release 0.5 is read`() throws {
        let bytes: [UInt8] = [1, 1, 97, 3, 5, 1, 1, 98, 6, 4]
        let datagram = GossipDatagram(
            from: "a", body: .ack(sequence: 5), claims: [Claim(subject: "b", incarnation: 6, content: .left)])
        #expect(try GossipCodec.decodeDatagram(bytes) == datagram)
        for damaged in bytes.indices.map({ Array(bytes.prefix($0)) }) + [bytes + [0]] {
            #expect(throws: SwarmError.self) { try GossipCodec.decodeDatagram(damaged) }
        }
    }

    @Test func `a level below the floor arrives as it was reported`() throws {
        let beat = AgentMessage.beat(SessionID(leader: claim, number: 3), version: 4, level: FeatureLevel(rawValue: 5))
        #expect(try PeerMessageCodec.decode([2, 2, 0, 2, 1, 2, 1, 109, 3, 4, 5]) == .toManager(beat))
    }

    @Test func `any message carries fields, known or not`() throws {
        var generated = Generated(seed: 1)
        let (trace, future) = (PeerField<String>("trace"), PeerField<[Int]>("future"))
        for message in generated.messages() {
            let bytes = try PeerMessageCodec.encode(message.setting(trace, to: "abc").setting(future, to: [1]))
            let read = try PeerMessageCodec.decode(bytes)
            #expect(read.withoutFields == message)
            #expect(try read.fields.value(of: trace) == "abc")
            #expect(try read.fields.value(of: PeerField<Int>("absent")) == nil)
            #expect(throws: SwarmError.self) { try read.fields.value(of: PeerField<Int>("trace")) }
        }
    }

    @Test func `requests for a resource of any kind arrive unchanged`() throws {
        let spec = CustomResourceSpec(kind: "planet", name: "x", labels: ["a": "b"], payload: try PackedValue([1, 2]))
        for asked in [ResourceRequest.create(spec), .update(id: "i", version: 3, spec), .remove(kind: "k", id: "i")] {
            let message = request(.resource(asked))
            #expect(try PeerMessageCodec.decode(PeerMessageCodec.encode(message)) == message)
        }
    }

    @Test func `unknown kinds are told apart from damage`() {
        let unknownRequest: [UInt8] = [2, 4, 0, 7, 1, 2, 1, 109, 0, 200]
        for bytes in [[2, 200], [2, 2, 0, 200], [2, 3, 0, 200], unknownRequest] {
            #expect(throws: SwarmError(.unimplemented, "")) { try PeerMessageCodec.decode(bytes) }
        }
        #expect(PeerMessageCodec.requestNumber(of: unknownRequest) == 7)
        #expect(PeerMessageCodec.requestNumber(of: [2, 2, 0, 200]) == nil)
        #expect(throws: SwarmError(.invalidArgument, "")) { try PeerMessageCodec.decode([1, 200]) }
    }

    @Test func `an unknown field is skipped in an assignment, and refused by name in a request`() throws {
        func renaming(_ message: PeerMessage) throws -> [UInt8] {
            try PeerMessageCodec.encode(message).replacing("Data".utf8, with: "Next".utf8)
        }
        func update(_ spec: ConfigSpec) -> PeerMessage {
            let delta = AssignmentDelta(changed: [.config(Config(id: "c", spec: spec))])
            let session = SessionID(leader: claim, number: 1)
            return .toAgent(.update(.init(session: session, base: .nothing, version: 1, delta: delta, managers: [])))
        }
        let spec = ConfigSpec(name: "a", data: "eA==")
        #expect(try PeerMessageCodec.decode(renaming(update(spec))) == update(ConfigSpec(name: "a")))
        let bytes = try renaming(request(.createConfig(spec)))
        let error = #expect(throws: SwarmError.self) { try PeerMessageCodec.decode(bytes) }
        #expect(error?.code == .unimplemented && error?.message.contains("the field Next") == true)
    }

    @Test func `gossip skips unknown bodies, claims and trailing fields`() throws {
        let unknownBody: [UInt8] = [3, 200, 1, 2]
        let unknownClaim: [UInt8] = [5, 1, 98, 6, 200, 1]
        let longerClaim: [UInt8] = [6, 1, 99, 6, 4, 8, 8]
        let datagram = try GossipCodec.decodeDatagram(
            [2, 1, 97] + unknownBody + [2] + unknownClaim + longerClaim + [9])
        let known = Claim(subject: "c", incarnation: 6, content: .left)
        #expect(datagram == GossipDatagram(from: "a", body: .gossip, claims: [known]))
    }
}
