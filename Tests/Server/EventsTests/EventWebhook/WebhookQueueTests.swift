import Events
import SwarmCore
import Testing

private func message(_ index: Int, bytes: Int = 1) -> WebhookMessage {
    WebhookMessage(id: "m\(index)", index: UInt64(index), body: Array(repeating: 0, count: bytes))
}

@Suite struct WebhookQueueTests {
    @Test func `a saved queue keeps its order and ages, and takes no message twice`() {
        var queue = WebhookQueue()
        queue.append(message(1), at: .zero)
        queue.append(message(2), at: .zero + .seconds(60))
        let saved = queue.saved(cluster: "c", epoch: 0, at: .zero + WebhookQueue.maximumAge)
        var restored = WebhookQueue(saved, at: .zero)
        for index in 2...3 { restored.append(message(index), at: .zero) }
        #expect(restored.count == 3 && restored.next(at: .zero) == message(1))
        #expect(restored.next(at: .zero + .seconds(1)) == message(2) && restored.takeDrops() == [.expired: 1])
    }

    /// Three managers, a receiver that often fails, progress reports that are often lost, and changes of leader,
    /// and new leaders that have restarted.
    @Test(arguments: 1...100 as ClosedRange<UInt64>) func everyMessageArrivesInOrder(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        var queues = Array(repeating: WebhookQueue(), count: 3)
        var (leader, now, last, received) = (0, Instant.zero, 0, [UInt64]())
        for step in 0..<2000 {
            now = now + .seconds(1)
            if step < 300, Bool.random(using: &random) {
                last += 1
                for node in queues.indices { queues[node].append(message(last), at: now) }
            }
            if step < 600, Int.random(in: 0..<40, using: &random) == 0 {
                leader = (leader + 1) % 3
                if Bool.random(using: &random) { queues[leader] = WebhookQueue() }
                for other in queues.map({ $0.backlog(from: 0) }) { queues[leader].merge(other, at: now) }
            }
            if let next = queues[leader].next(at: now) {
                let fails = step < 600 && Int.random(in: 0..<3, using: &random) == 0
                if !fails, !received.contains(next.index) { received.append(next.index) }
                queues[leader].finish(next, fails ? .failed(retryAfter: nil) : .delivered, at: now, using: &random)
            }
            let finished = queues[leader].finishedIndex(lastCommit: UInt64(last))
            if Bool.random(using: &random) { queues[Int.random(in: 0..<3, using: &random)].discard(through: finished) }
        }
        #expect(received == Array(1...UInt64(last)))
        #expect(queues.allSatisfy { $0.count == 0 })
    }

    @Test func delaysGrowToTheirLimitAndObeyTheReceiver() throws {
        var (queue, random, now) = (WebhookQueue(), SeededGenerator(seed: 1), Instant.zero)
        queue.append(message(1), at: now)
        queue.finish(message(1), .failed(retryAfter: .seconds(30)), at: now, using: &random)
        #expect(queue.next(at: now + .seconds(29)) == nil)
        #expect(queue.next(at: now + .seconds(30)) == message(1))
        var delays: [Duration] = []
        for _ in 0..<20 {
            queue.finish(message(1), .failed(retryAfter: nil), at: now, using: &random)
            let due = try #require(queue.notBefore)
            delays.append(due - now)
            now = due
        }
        #expect(delays[0] <= .seconds(2) && delays[19] >= WebhookQueue.maximumDelay / 2)
        #expect(delays.allSatisfy { $0 <= WebhookQueue.maximumDelay })
        #expect(queue.next(at: .zero + WebhookQueue.maximumAge + .seconds(1)) == nil)
        #expect(queue.takeDrops() == [.expired: 1])
    }

    @Test func aRejectedMessageDoesNotBlockTheNext() {
        var (queue, random) = (WebhookQueue(), SeededGenerator(seed: 1))
        for index in 1...2 { queue.append(message(index), at: .zero) }
        for _ in 0..<WebhookQueue.maximumRejections {
            #expect(queue.count == 2)
            queue.finish(message(1), .init(status: 422, retryAfter: nil), at: .zero, using: &random)
        }
        #expect(queue.next(at: .zero) == message(2))
        #expect(queue.takeDrops() == [.rejected: 1])
    }

    @Test func aFullQueueDropsItsOldestMessages() {
        var (queue, random) = (WebhookQueue(), SeededGenerator(seed: 1))
        for index in 1...WebhookQueue.maximumMessages + 2 { queue.append(message(index), at: .zero) }
        // The attempt for a dropped message must not remove another.
        queue.finish(message(1), .delivered, at: .zero, using: &random)
        #expect(queue.next(at: .zero) == message(3))
        #expect(queue.takeDrops() == [.overflow: 2])
        queue.append(message(20_000, bytes: WebhookQueue.maximumBytes), at: .zero)
        #expect(queue.count == 1)
    }

    @Test func aLongQueueIsMergedInPages() {
        var (full, restarted, random) = (WebhookQueue(), WebhookQueue(), SeededGenerator(seed: 1))
        for index in 1...10 { full.append(message(index, bytes: 100_000), at: .zero) }
        full.discard(through: 1)
        for index in [1, 10, 11] { restarted.append(message(index, bytes: 100_000), at: .zero) }
        for position in [0, 3, 6] {
            #expect(full.backlog(from: position).count == 3)
            restarted.merge(full.backlog(from: position), at: .zero)
        }
        #expect(full.backlog(from: 9).count == 0)
        for index in 2...11 {
            #expect(restarted.next(at: .zero) == message(index, bytes: 100_000))
            restarted.finish(message(index), .delivered, at: .zero, using: &random)
        }
        #expect(restarted.count == 0)
    }

    @Test func aSlowFollowerSkipsWhatTheLeaderHasFinished() {
        var queue = WebhookQueue()
        queue.discard(through: 2)
        for index in 1...3 { queue.append(message(index), at: .zero) }
        #expect(queue.next(at: .zero) == message(3))
    }
}
