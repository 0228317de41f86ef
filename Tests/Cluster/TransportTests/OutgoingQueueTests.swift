import NIOCore
import Testing

@testable import Transport

@Suite struct OutgoingQueueTests {
    @Test func `urgent frames leave first and in order, and others make room for them`() {
        var queue = OutgoingQueue(framesMax: 5, bytesMax: 1000)
        let deliveries: [OutgoingQueue.Delivery] = [.urgent, .newestWins, .once, .urgent, .newestWins, .urgent]
        for (number, delivery) in deliveries.enumerated() {
            _ = queue.append(
                .init(frame: Frame(kind: .message, body: [UInt8(number)]), delivery: delivery, since: .now()))
        }
        var order: [UInt8] = []
        while let item = queue.popFirst() { order += item.frame.body }
        #expect(order == [0, 3, 5, 2, 4])
    }
}
