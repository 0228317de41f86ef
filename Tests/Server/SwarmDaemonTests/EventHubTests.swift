import SwarmCore
import SwarmNode
import Testing

@testable import SwarmDaemon

@Suite struct EventHubTests {
    private func event(_ number: Int) -> SwarmEvent {
        SwarmEvent(
            type: "service", action: "create", actorID: "\(number)", attributes: [:], scope: "swarm",
            time: Timestamp(nanoseconds: Int64(number)))
    }

    private func identifiers(_ stream: AsyncStream<[SwarmEvent]>, _ count: Int) async -> [String] {
        var identifiers: [String] = []
        for await events in stream {
            identifiers += events.map(\.actorID)
            if identifiers.count >= count { break }
        }
        return identifiers
    }

    @Test(.timeLimit(.minutes(1)))
    func `every listener is told every later event, once and in order`() async {
        let hub = EventHub()
        hub.publish(event(1))
        let listeners = (0..<100).map { _ in hub.events(since: nil) }
        for number in 2...50 { hub.publish(event(number)) }
        for listener in listeners {
            #expect(await identifiers(listener, 49) == (2...50).map(String.init))
        }
    }

    @Test(.timeLimit(.minutes(1)))
    func `who asks for what was gets it once, and then what comes`() async {
        let hub = EventHub()
        let early = hub.events(since: nil)
        for number in 1...20 { hub.publish(event(number)) }
        let late = hub.events(since: Timestamp(nanoseconds: 11))
        for number in 21...30 { hub.publish(event(number)) }
        #expect(await identifiers(late, 20) == (11...30).map(String.init))
        #expect(await identifiers(early, 30) == (1...30).map(String.init))
    }

    @Test(.timeLimit(.minutes(1)))
    func `who reads nothing is cut off after a bounded backlog without a gap, and holds up nobody`() async {
        let hub = EventHub()
        let (idle, eager) = (hub.events(since: nil), hub.events(since: nil))
        var reader = eager.makeAsyncIterator()
        let count = EventHub.backlogMax + 10
        for number in 1...count {
            hub.publish(event(number))
            #expect(await reader.next()?.map(\.actorID) == ["\(number)"])
        }
        var told: [String] = []
        for await events in idle { told += events.map(\.actorID) }
        #expect(told == (1...EventHub.backlogMax).map(String.init))
    }

    @Test func `listeners that were cut off keep a bounded size of events together`() async {
        let hub = EventHub()
        var (reader, idle) = (hub.events(since: nil).makeAsyncIterator(), [AsyncStream<[SwarmEvent]>]())
        var large = event(1)
        large.attributes = ["label": String(repeating: "x", count: EventBacklog.bytesMax / 4)]
        for _ in 0..<3 {
            idle.append(hub.events(since: nil))
            for _ in 0..<6 {
                hub.publish(large)
                #expect(await reader.next()?.count == 1)
            }
        }
        var counts: [Int] = []
        for stream in idle { counts.append(await stream.reduce(0) { $0 + $1.count }) }
        #expect(counts == [4, 0, 0])
    }
}
