import NameService
import NIOCore
import NIOPosix
import SwarmCore
import Synchronization

/// Forwards queries to the upstream servers and caches the responses. ``UpstreamExchange`` is the policy.
///
/// Queries that ask the same while one is on its way wait for its answer.
final class Forwarder: Sendable {
    /// With more queries in flight than this, an answered one does not wait for a slow server's late response.
    static let lingeringMax = 128
    /// How long a fallback server's positive response is cached, in seconds. Its negative ones are not cached.
    static let fallbackLifetime: UInt32 = 5

    private typealias Waiter = @Sendable ([UInt8]?) -> Void

    /// The state of the host's servers, or of one container's own.
    private struct Upstreams {
        /// By address.
        var health: [String: ServerHealth] = [:]
        /// By query number.
        var queries: [UInt: UpstreamQuery] = [:]
        var turn: UInt = 0
    }

    private struct State {
        var cache = UpstreamCache()
        var waiters: [UpstreamCache.Key: [Waiter]] = [:]
        /// By ``UpstreamRoute/containerID``.
        var upstreams: [String?: Upstreams] = [:]
        var lastNumber: UInt = 0
    }

    private let state = Mutex(State())
    private let counters: NameCounters
    private let host: HostResolverFile
    private let connector: UpstreamConnector
    /// Each waiter has a place.
    private let pool: ElasticPool

    init(counters: NameCounters, host: HostResolverFile, connector: UpstreamConnector, pool: ElasticPool) {
        (self.counters, self.host, self.connector, self.pool) = (counters, host, connector, pool)
    }

    func forward(
        _ bytes: [UInt8], _ query: Message, for view: ScopeBox.View, isStream: Bool,
        _ send: @escaping @Sendable ([UInt8]) -> Void
    ) {
        let now = Instant.now()
        let reply: @Sendable ([UInt8]) -> Void = { [statistics = counters.upstream] response in
            statistics.add(response, nanoseconds: Instant.now().nanoseconds - now.nanoseconds)
            send(response)
        }
        let route = UpstreamRoute(view, host: host.recent())
        let limit = ServiceResolver.limit(query, isStream: isStream)
        let waiter: Waiter = { answer in
            guard let answer else { return reply(ServiceResolver.respond(query, .serverFailure)) }
            let own = UpstreamCache.addressed(answer, to: query)
            reply(UpstreamCache.fitting(own, query, limit: limit))
        }
        guard let search = DomainSearch(query, domains: route.searchDomains) else {
            return ask(bytes, query, route, at: now, waiter)
        }
        run(search, .ask(bytes, query), route, waiter)
    }

    private func run(
        _ search: DomainSearch, _ step: DomainSearch.Step, _ route: UpstreamRoute, _ waiter: @escaping Waiter
    ) {
        switch step {
        case .respond(let response): waiter(response)
        case .ask(let bytes, let query):
            ask(bytes, query, route, at: .now()) { response in
                // A removed container's cancelled query must not open another socket in its namespace.
                guard response != nil || self.state.withLock({ $0.upstreams[route.containerID] != nil }) else {
                    return waiter(nil)
                }
                var search = search
                let next = search.receive(response)
                self.run(search, next, route, waiter)
            }
        }
    }

    private func ask(
        _ bytes: [UInt8], _ query: Message, _ route: UpstreamRoute, at now: Instant, _ waiter: @escaping Waiter
    ) {
        let key = UpstreamCache.Key(query, servers: route.servers.map(\.address), scope: route.cacheScope)
        enum Turn {
            case answer([UInt8])
            case ask(UpstreamQuery)
            case wait, refuse
        }
        let turn = state.withLock { state -> Turn in
            if let known = state.cache.answer(query, key: key, at: now) { return .answer(known) }
            guard let place = pool.take(for: route.caller) else { return .refuse }
            let isAsked = state.waiters[key] != nil
            state.waiters[key, default: []].append { response in
                place.release()
                waiter(response)
            }
            if isAsked { return .wait }
            state.lastNumber &+= 1
            let number = state.lastNumber
            let upstream = makeQuery(
                bytes, query.question, route, &state.upstreams[route.containerID, default: Upstreams()], at: now
            ) { event in self.handle(event, number: number, key: key, owner: route.containerID) }
            state.upstreams[route.containerID]?.queries[number] = upstream
            return .ask(upstream)
        }
        switch turn {
        case .answer(let known): waiter(known)
        case .wait: break
        case .refuse:
            counters.add(refused: 1)
            waiter(ServiceResolver.respond(query, .refused))
        case .ask(let upstream): upstream.start()
        }
    }

    /// Ends the queries to a container's own servers: their sockets would keep its network namespace alive.
    func removeContainer(_ id: String) {
        guard let removed = state.withLock({ $0.upstreams.removeValue(forKey: id) }) else { return }
        for query in removed.queries.values { query.cancel() }
    }

    private func makeQuery(
        _ bytes: [UInt8], _ question: Question, _ route: UpstreamRoute, _ upstreams: inout Upstreams, at now: Instant,
        report: @escaping @Sendable (UpstreamQuery.Event) -> Void
    ) -> UpstreamQuery {
        let servers = route.options.order(route.servers, turn: upstreams.turn)
        if route.options.rotates { upstreams.turn &+= 1 }
        let health = servers.map { upstreams.health[$0.address] ?? ServerHealth() }
        // This also drops the servers that resolv.conf no longer lists.
        upstreams.health = Dictionary(zip(servers.map(\.address), health)) { first, _ in first }
        let exchange = UpstreamExchange(
            priorities: health.map { $0.priority(route.options, at: now) }, options: route.options)
        return UpstreamQuery(
            bytes, question, exchange: exchange, servers: servers, caller: route.caller, connector: connector,
            on: MultiThreadedEventLoopGroup.singleton.next(), report: report)
    }

    private func handle(_ event: UpstreamQuery.Event, number: UInt, key: UpstreamCache.Key, owner: String?) {
        let now = Instant.now()
        switch event {
        case .queried(let server):
            state.withLock { $0.upstreams[owner]?.health[server.address]?.recordQuery(at: now) }
        case .responded(let server, let elapsed):
            state.withLock { $0.upstreams[owner]?.health[server.address]?.recordResponse(after: elapsed) }
        case .delivered(let response, let isFallback):
            let (waiters, surplus) = state.withLock { state -> ([Waiter], UpstreamQuery?) in
                if let response, !isFallback || response.kind == .positive {
                    let lifetime = isFallback ? Self.fallbackLifetime : UpstreamCache.timeToLiveMax
                    state.cache.store(response.bytes, key: key, at: now, maximumLifetime: lifetime)
                }
                let isBusy = (state.upstreams[owner]?.queries.count ?? 0) > Self.lingeringMax
                let waiters = state.waiters.removeValue(forKey: key) ?? []
                return (waiters, isBusy ? state.upstreams[owner]?.queries[number] : nil)
            }
            for waiter in waiters { waiter(response?.bytes) }
            surplus?.cancel()
        case .ended:
            state.withLock { $0.upstreams[owner]?.queries[number] = nil }
        }
    }
}
