import Store
import SwarmCore
import SwarmModel

/// Nodes are away for longer than a lease, and than the delay before their tasks are replaced.
enum Outage: CaseIterable {
    /// With these, the containers go on.
    case pause, crash, partition
    case powerCut

    /// Returns its end.
    @discardableResult func start(on lost: [Int], for length: Int64, in world: inout World) -> Int64 {
        world.note("\(lost) have a \(self) of \(length / 1_000_000) ms")
        world.trouble(Array(world.nodes.indices), until: world.now + length)
        for node in lost {
            switch self {
            case .pause: world.nodes[node].pausedUntil = world.now + length
            case .crash, .powerCut:
                world.crash(node, losingContainers: self == .powerCut)
                world.schedule(.restart(node: node), after: length)
            case .partition:
                let links: [Network.Link] = world.nodes.indices.filter { !lost.contains($0) }.flatMap {
                    [Network.Link(from: node, to: $0), Network.Link(from: $0, to: node)]
                }
                world.network.cut(Set(links), as: "outage \(node) \(world.now)")
                world.schedule(.heal("outage \(node) \(world.now)"), after: length)
            }
        }
        return world.now + length
    }

    /// One or two nodes with tasks of the service. The managers keep their quorum, or nothing would be planned.
    static func victims(among tasks: [SwarmTask], in world: inout World) -> [Int] {
        var candidates: [Int] = Set(tasks.filter(\.isServing).compactMap { world.index(of: $0.nodeID ?? "") }).sorted()
        let voters: [Int] = world.voters
        var lost: [Int] = []
        while !candidates.isEmpty, lost.isEmpty || lost.count == 1 && world.chance(600) {
            let node: Int = candidates.remove(at: world.below(candidates.count))
            if 2 * (lost + [node]).count(where: voters.contains) < voters.count { lost.append(node) }
        }
        return lost
    }

    /// Sets all wall clocks ahead. That ends the planner's long waits, which would take too many steps to play.
    static func skip(_ duration: Duration, in world: inout World) {
        world.note("\(duration) pass")
        for node in world.nodes.indices {
            world.nodes[node].skew += duration.wholeNanoseconds
            world.planWake(node)
        }
    }
}
