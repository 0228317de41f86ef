import NameService
import SwarmCore
import Synchronization

/// What all resolvers of this node share; read by many threads, swapped whole by the agent.
final class SharedNames: Sendable {
    private struct State {
        var directory = DirectoryIndex()
        var version: UInt64 = 0
        var generator = SeededGenerator(seed: .random(in: 0 ... .max))
    }
    private let state = Mutex(State())
    let counters = NameCounters()

    /// Changes when the names do.
    var version: UInt64 { state.withLock { $0.version } }

    /// Resolves under the lock: an update would have to copy the whole index if a query held on to it.
    func resolve(_ bytes: [UInt8], isStream: Bool, scope: ResolverScope) -> Resolution {
        state.withLock { state in
            ServiceResolver.resolve(
                bytes, isStream: isStream, in: state.directory, scope: scope, using: &state.generator)
        }
    }

    func replace(_ new: ServiceDirectory) {
        state.withLock { state in
            if state.directory.update(to: new) { state.version += 1 }
        }
    }
}

/// One container's scope, changed by the agent while its resolver runs.
final class ScopeBox: Sendable {
    struct View: Sendable {
        let containerID: String
        var scope: ResolverScope
        /// Nil if the container uses the host's servers.
        var upstreams: ContainerUpstreams?
        /// Changes when anything of it does.
        var version: UInt64 = 0

        var caller: ElasticShares.Caller { ElasticShares.Caller(container: containerID, stack: scope.stack) }
    }
    private let state: Mutex<View>

    init(_ containerID: String, _ scope: ResolverScope, _ upstreams: ContainerUpstreams?) {
        state = Mutex(View(containerID: containerID, scope: scope, upstreams: upstreams))
    }

    func set(_ scope: ResolverScope, _ upstreams: ContainerUpstreams?) {
        state.withLock { ($0.scope, $0.upstreams, $0.version) = (scope, upstreams, $0.version + 1) }
    }
    var current: View { state.withLock { $0 } }
}

/// How many queries met which end, since the start.
package final class NameCounters: Sendable {
    private let answeredCount = Atomic<Int>(0)
    private let forwardedCount = Atomic<Int>(0)
    private let malformedCount = Atomic<Int>(0)
    private let refusedCount = Atomic<Int>(0)
    /// Responses from the swarm's own names.
    package let local = QueryStatistics()
    /// Responses from the upstream servers or their cache.
    package let upstream = QueryStatistics()

    func add(answered: Int = 0, forwarded: Int = 0, malformed: Int = 0, refused: Int = 0) {
        if answered > 0 { answeredCount.wrappingAdd(answered, ordering: .relaxed) }
        if forwarded > 0 { forwardedCount.wrappingAdd(forwarded, ordering: .relaxed) }
        if malformed > 0 { malformedCount.wrappingAdd(malformed, ordering: .relaxed) }
        if refused > 0 { refusedCount.wrappingAdd(refused, ordering: .relaxed) }
    }

    /// Answered here.
    package var answered: Int { answeredCount.load(ordering: .relaxed) }
    /// Passed on to the upstream servers or their cache.
    package var forwarded: Int { forwardedCount.load(ordering: .relaxed) }
    /// Unreadable, and dropped or answered with FORMERR.
    package var malformed: Int { malformedCount.load(ordering: .relaxed) }
    /// Not passed on because too many were on their way.
    package var refused: Int { refusedCount.load(ordering: .relaxed) }
}
