import HostSystem
import NIOHTTP1
import SwarmCore
import Synchronization

/// The place of one connection in the ``RequestBudget``. It counts for its latest caller until it closes.
final class ClientAccount: Sendable {
    private struct State {
        var isStranger: Bool
        var isAuthenticated: Bool = false
        var isRefused: Bool = false
        var held: (owner: PoolOwner, weight: Int, budget: RequestBudget, place: AsyncPool.Place)?
    }

    /// A connection counts once more for each such part of its largest head.
    private static let headBytesPerPlace: Int = 4 << 10

    private let state: Mutex<State>

    /// A local client becomes a stranger only when it sends something.
    init(isLocal: Bool) { state = Mutex(State(isStranger: !isLocal)) }

    /// Whether the connection is in nobody's share, so that a full listener may close it.
    var isStranger: Bool { state.withLock { $0.isStranger } }

    /// Whether the connection ends after this request: its caller's share is full, or the request has enlarged its
    /// buffers, which never shrink. A stranger may enlarge them less.
    func mustClose(after head: HTTPRequestHead) -> Bool {
        let (isRefused, isStranger): (Bool, Bool) = state.withLock { ($0.isRefused, $0.isStranger) }
        guard !isRefused, head.byteCount <= HeadLimit.keptBytes else { return true }
        return isStranger && max(head.byteCount, head.declaredBodyBytes ?? .max) > LargeHeads.minimumBytes
    }

    func didReceive() { state.withLock { $0.isStranger = !$0.isAuthenticated } }

    func admit(_ owner: PoolOwner, head: HTTPRequestHead, to budget: RequestBudget?) throws(APIError) {
        try state.withLock { state throws(APIError) in
            let weight: Int = max(state.held?.weight ?? 0, 1 + head.byteCount / Self.headBytesPerPlace)
            if state.held?.owner == owner, state.held?.weight == weight { return }
            state.held.take()?.place.release()
            if let budget, owner != .admin {
                do throws(SwarmError) {
                    state.held = (owner, weight, budget, try budget.connections.take(for: owner, weight: weight))
                } catch {
                    (state.isStranger, state.isAuthenticated, state.isRefused) = (true, false, true)
                    throw APIError(crowded: error)
                }
            }
            (state.isStranger, state.isAuthenticated) = (false, true)
        }
    }

    /// A place for bytes until the kernel has taken them; nil if they need none. The largest take half a share.
    func willSend(_ bytes: Int) throws(SwarmError) -> AsyncPool.Place? {
        guard bytes > RequestBudget.freeBytes, let held = state.withLock({ $0.held }) else { return nil }
        let pool: AsyncPool = held.budget.unread
        do { return try pool.take(for: held.owner, weight: min(bytes, pool.limits.share / 2)) } catch {
            state.withLock { $0.isRefused = true }
            throw error
        }
    }

    func close() { state.withLock { $0.held.take() }?.place.release() }
}

extension HTTPRequestHead {
    var byteCount: Int { headers.reduce(uri.utf8.count) { $0 + $1.name.utf8.count + $1.value.utf8.count } }

    /// Nil if the body comes in chunks.
    var declaredBodyBytes: Int? {
        headers.contains(name: "transfer-encoding") ? nil : headers.first(name: "content-length").flatMap(Int.init) ?? 0
    }
}
