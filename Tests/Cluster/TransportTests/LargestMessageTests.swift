import Consensus
import SwarmNode
import SwarmWire
import Testing
import Transport

@Suite struct LargestMessageTests {
    /// What is dropped on its way each time would be sent again for ever, and nothing after it would be agreed on.
    @Test func `the largest entry that consensus takes passes through the transport`() throws {
        let bounds = RaftConfiguration()
        let payload = [UInt8](repeating: 7, count: bounds.payloadBytesMax)
        let entry = Entry(term: .max, index: .max, kind: .command, payload: payload)
        let body = RaftMessage.Body.append(
            previousIndex: .max, previousTerm: .max, entries: [entry], commit: .max, round: .max)
        let message = RaftMessage(from: .max, to: .max, term: .max, body: body)
        let largest = PeerTransport.Configuration().frameBytesMax
        #expect(try PeerMessageCodec.encode(.raft(message, epoch: .max)).count < largest)
        // Of several entries a message takes no more than this, and of a snapshot.
        #expect(max(bounds.appendBytesMax, bounds.snapshotPieceBytesMax) <= bounds.payloadBytesMax)
    }
}
