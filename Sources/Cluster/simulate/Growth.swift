import Glibc
import Simulation
import SwarmCore

/// Compares the leader's CPU for starting 30,000 tasks with that for 3,000, for each way in which a cluster grows.
struct Growth {
    struct Size {
        var nodes: Int
        var services: Int
        var replicas: UInt64
    }

    static let ratioMax: Double = 12
    static let large = Size(nodes: 1000, services: 1000, replicas: 30)
    static let shapes: [(name: String, small: Size)] = [
        ("services", Size(nodes: 1000, services: 100, replicas: 30)),
        ("services-and-nodes", Size(nodes: 100, services: 100, replicas: 30)),
        ("replicas", Size(nodes: 1000, services: 1000, replicas: 3)),
    ]

    /// - Returns: whether every ratio is within ``ratioMax``.
    static func measure() -> Bool {
        do throws(SwarmError) {
            let largeSeconds: Double = try seconds(toStart: large)
            var isWithin: Bool = true
            for (name, small) in shapes {
                // The median of three, because a short run is disturbed more easily.
                let smallSeconds: Double = try (0..<3).map { _ throws(SwarmError) in try seconds(toStart: small) }
                    .sorted()[1]
                let ratio: Double = largeSeconds / smallSeconds
                isWithin = isWithin && ratio <= ratioMax
                print(
                    "growth of=\(name) cpu_s_3000=\(rounded(smallSeconds)) cpu_s_30000=\(rounded(largeSeconds)) "
                        + "ratio=\(rounded(ratio)) bar=\(Int(ratioMax)) \(ratio <= ratioMax ? "pass" : "FAIL")")
                fflush(nil)
            }
            return isWithin
        } catch {
            print("growth: \(error)")
            return false
        }
    }

    /// The CPU of the leader's steps and its planner, from the first request until every task runs.
    private static func seconds(toStart size: Size) throws(SwarmError) -> Double {
        var bench: ScaleBench = ScaleBench(nodes: size.nodes, clock: cpuSeconds)
        try bench.join()
        bench.resetCosts()
        try bench.createServices(size.services, replicas: size.replicas)
        return bench.costs.leader + bench.costs.planner
    }
}
