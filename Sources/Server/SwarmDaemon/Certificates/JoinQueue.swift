import Store
import SwarmCore
import SwarmModel

/// Lets a few nodes join at a time. Each join is work for every node, so a crowd must not come faster than it is
/// served.
@NodeLoop
final class JoinQueue {
    private static let maximumJoins: Int = 8
    /// A node that is not ready by then gives up its place.
    private static let placeLifetime: Duration = .seconds(10)
    /// Well below the time for which the transport keeps a stranger's connection.
    private static let maximumWait: Duration = .seconds(5)

    private let clock: any NodeClock
    private let view: NodeView
    private var joining: [ObjectID: Instant] = [:]

    init(_ clock: any NodeClock, _ view: NodeView) { (self.clock, self.view) = (clock, view) }

    /// Returns false if no place became free in time.
    func waitForPlace(for node: ObjectID) async -> Bool {
        let deadline: Instant = clock.now() + Self.maximumWait
        repeat {
            let (now, store): (Instant, ObjectStore) = (clock.now(), view.store)
            joining = joining.filter { now - $1 < Self.placeLifetime && store.nodes[$0]?.status.state != "ready" }
            if joining.count < Self.maximumJoins || joining[node] != nil {
                joining[node] = now
                return true
            }
            guard now < deadline else { return false }
        } while await clock.tick(every: .milliseconds(500))
        return false
    }
}
