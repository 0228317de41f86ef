import HostSystem
import NIOCore
import Store
import SwarmCore
import SwarmNode
import Synchronization

/// Tells everyone who listens on `GET /events`, and keeps the last few for those who come later.
///
/// Who publishes does not wait until a thousand listeners are told: a task does that, some of them at a time, with
/// everything that has happened since it last did. A listener that cannot keep up is cut off: the end of its stream
/// tells it that it missed something, as a gap would not, and it can ask for what came since.
final class EventHub: Sendable {
    /// Docker's ring.
    static let historyMax = 256
    /// A listener that falls this far behind is cut off; all are when the telling does.
    static let backlogMax = 1024
    /// So many listeners are told at once, and more after a pause: what clients ask meanwhile is not to stand in a
    /// queue behind a thousand of them. The last of a thousand hears of an event after some thirty milliseconds.
    static let lotMax = 64
    static let lotPause: Duration = .milliseconds(1)
    /// Before the first of several lots: whoever caused the event has its answer by then.
    static let answerPause: Duration = .milliseconds(3)

    /// What happened. Of a change to the store the event is made when somebody wants it: most are never asked for.
    enum News: Sendable {
        case event(SwarmEvent)
        case change(StoreChange, Timestamp)

        var event: SwarmEvent? {
            switch self {
            case .event(let event): event
            case .change(let change, let time): SwarmEvent(of: change, at: time)
            }
        }
        var time: Timestamp {
            switch self {
            case .event(let event): event.time
            case .change(_, let time): time
            }
        }
    }

    private struct Numbered: Sendable {
        var number: Int
        var event: SwarmEvent
    }
    private struct Listener: Sendable {
        /// The last event before it came: it is told of later ones.
        var after: Int
        var backlog: EventBacklog

        /// - Parameter batch: the events of the news, for all listeners that were there before the first of them.
        func hear(_ news: [Numbered], _ batch: EventBacklog.Batch) {
            let isAllNew = news.first.map { $0.number > after } ?? false
            let heard = isAllNew ? batch : EventBacklog.Batch(news.filter { $0.number > after }.map(\.event))
            if !heard.events.isEmpty { backlog.add(heard) }
        }
    }
    /// Removes its listener when nobody has the stream any more.
    private final class Subscription: Sendable {
        let backlog: EventBacklog
        private let audience: Audience
        private let key: Int

        init(_ backlog: EventBacklog, _ audience: Audience, key: Int) {
            (self.backlog, self.audience, self.key) = (backlog, audience, key)
        }

        deinit { audience.state.withLock { $0.listeners[key] = nil } }
    }
    private struct State {
        var history = CircularBuffer<News>(initialCapacity: EventHub.historyMax)
        var published = 0
        /// What the listeners have not been told yet.
        var news: [Numbered] = []
        var listeners: [Int: Listener] = [:]
        var next = 0
    }
    private final class Audience: Sendable {
        let state = Mutex(State())

        func tell() async {
            // First, so that what one request does is told together: a thousand listeners are written to once for it.
            // Only a task that is cancelled does not sleep, and this one is not.
            if state.withLock({ $0.listeners.count > EventHub.lotMax }) {
                try? await Task.sleep(for: EventHub.answerPause)
            }
            let (news, listeners) = state.withLock { state in
                defer { state.news = [] }
                return (state.news, Array(state.listeners.values))
            }
            guard !news.isEmpty else { return }
            let batch = EventBacklog.Batch(news.map(\.event))
            for (index, listener) in listeners.enumerated() {
                if index > 0, index % EventHub.lotMax == 0 { try? await Task.sleep(for: EventHub.lotPause) }
                listener.hear(news, batch)
            }
        }
    }
    private let audience = Audience()
    private let leftovers = AsyncPool(
        PoolLimits(
            "events of listeners that were cut off", unit: .bytes, places: EventBacklog.bytesMax,
            share: EventBacklog.bytesMax, reserved: 0, hold: nil))
    private let observer = Mutex<(@Sendable (SwarmEvent) -> Void)?>(nil)
    private let bell: AsyncStream<Void>.Continuation

    init() {
        let (rings, bell) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        self.bell = bell
        let audience = self.audience
        Task { for await _ in rings { await audience.tell() } }
    }

    deinit { bell.finish() }

    func publish(_ event: SwarmEvent) { publish(.event(event)) }

    /// Unlike a listener, the observer is called by the publisher and misses nothing.
    func observeClusterEvents(_ observer: @escaping @Sendable (SwarmEvent) -> Void) {
        self.observer.withLock { $0 = observer }
    }

    func publish(_ news: News) {
        if let observer = observer.withLock({ $0 }), let event = news.event, event.scope == "swarm" { observer(event) }
        let missed: [Listener]? = audience.state.withLock { state in
            if state.history.count == Self.historyMax { state.history.removeFirst() }
            state.history.append(news)
            state.published += 1
            guard !state.listeners.isEmpty, let event = news.event else { return nil }
            guard state.news.count < Self.backlogMax else {
                defer { (state.news, state.listeners) = ([], [:]) }
                return Array(state.listeners.values)
            }
            state.news.append(Numbered(number: state.published, event: event))
            return []
        }
        guard let missed else { return }
        for listener in missed { listener.backlog.cutOff() }
        bell.yield()
    }

    func events(since: Timestamp?) -> AsyncStream<[SwarmEvent]> {
        let backlog = EventBacklog(leftovers: leftovers)
        let key = audience.state.withLock { state in
            if let since {
                let missed = state.history.filter { $0.time >= since }.compactMap(\.event)
                if !missed.isEmpty { backlog.add(EventBacklog.Batch(missed)) }
            }
            state.next += 1
            state.listeners[state.next] = Listener(after: state.published, backlog: backlog)
            return state.next
        }
        let subscription = Subscription(backlog, audience, key: key)
        return AsyncStream { await subscription.backlog.next() }
    }
}
