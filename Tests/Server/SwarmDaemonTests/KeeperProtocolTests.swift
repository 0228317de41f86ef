import ContainerdRuntime
import Foundation
import Glibc
import SwarmCore
import Testing

@testable import SwarmDaemon

@Suite struct KeeperProtocolTests {
    /// A new daemon reads these from the keeper of the release before it. Add to them, and change none.
    private static let released: [String] = [
        #"{"hello":{"apiSockets":["s"]}}"#, #"{"stop":{}}"#, #"{"busy":{}}"#, #"{"sync":{}}"#,
        #"{"resolverClosed":{"containerID":"c"}}"#, #"{"pipeClosed":{"path":"p"}}"#,
        """
        {"done":{"counts":{"local":{"durationCounts":[1],"resultCounts":[1],"totalNanoseconds":1},"malformed":0,\
        "refused":0,"upstream":{"durationCounts":[0],"resultCounts":[0],"totalNanoseconds":0}}}}
        """,
        """
        {"pipe":{"settings":{"containerID":"c","isStandardError":true,"log":{"bytesMax":900,"compresses":true,\
        "filesMax":2,"formerPath":"f","jsonAttributes":{"a":"b"},"path":"l"},"path":"p"}}}
        """,
        """
        {"resolver":{"containerID":"c","settings":{"namespace":"n","scope":{"forwardsUpstream":true,\
        "links":[{"wire":[1,97]},{"wire":[1,98]}],"ndots":0,"networks":["n"],"options":[],"stack":"s"},"upstreams":[]}}}
        """,
        """
        {"records":{"update":{"removedZones":[],"zones":{"n":{"containers":{"middle":[{"address":"10.0.0.4",\
        "names":["c"]}],"prefix":0,"suffix":0},"id":"n","ipv6":{"ipv4":"10.0.0.0/24","ipv6":"fd00::/64"},\
        "isInternal":false,"name":"app","removedServices":[],"services":[{"endpoints":{"middle":[{\
        "address":"10.0.0.3","aliases":[],"containerID":"c","containerName":"web.1.t","taskName":"web.1"}],\
        "prefix":0,"suffix":0},"record":{"aliases":[],"endpoints":[],"id":"w","isIPv4Only":false,"name":"web",\
        "ports":[{"name":"http","number":80,"transport":"tcp"}],"stack":"s","virtualIP":"10.0.0.2"}}]}}}}}
        """,
        """
        {"records":{"update":{"removedZones":[],"zones":{"n":{"containers":{"middle":[],"prefix":0,"suffix":0},\
        "id":"n","isInternal":false,"name":"app","removedServices":[],"services":[{"endpoints":{"middle":[],\
        "prefix":0,"suffix":0},"fallbacks":{"middle":[{"address":"10.0.0.3","aliases":[],"containerID":"c",\
        "containerName":"web.1.t","fallbackRank":20,"taskName":"web.1"}],"prefix":0,"suffix":0},\
        "record":{"aliases":[],"endpoints":[],"id":"w","isIPv4Only":false,"name":"web","ports":[]}}]}}}}}
        """,
    ]

    private let sender: KeeperConnection
    private let receiver: KeeperConnection

    init() throws {
        var pair: [Int32] = [-1, -1]
        socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &pair)
        sender = KeeperConnection(socket: try #require(SharedDescriptor(pair[0])))
        receiver = KeeperConnection(socket: try #require(SharedDescriptor(pair[1])))
    }

    @Test(arguments: released)
    func `a released message arrives whole, with its descriptors`(json: String) throws {
        let body = try JSONDecoder().decode(KeeperMessage.Body.self, from: Data(json.utf8))
        try sender.send(KeeperMessage(body, Array(repeating: sender.socket, count: body.descriptorCount)))
        let (message, encoder) = (try receiver.receive(), JSONEncoder())
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        // The migration has moved the files at that path.
        let expected = json.replacing(#""formerPath":"f","#, with: "")
        #expect(String(decoding: try encoder.encode(message.body), as: UTF8.self) == expected)
        #expect(message.descriptors.count == body.descriptorCount)
    }

    @Test func `a message with the wrong descriptors or length is refused`() throws {
        try sender.send(KeeperMessage(.sync, [sender.socket]))
        #expect(throws: SwarmError.self) { try receiver.receive() }
        write(sender.socket.number, "long", 4)
        #expect(throws: SwarmError.self) { try receiver.receive() }
    }

    @Test func `a sender that is killed in the middle of a message counts as gone`() {
        write(sender.socket.number, [0, 0, 0, 9, 123] as [UInt8], 5)
        shutdown(sender.socket.number, Int32(SHUT_WR))
        let error = #expect(throws: SwarmError.self) { try receiver.receive() }
        #expect(error?.code == .unavailable)
    }
}
