import Compose
import SwarmClient
import SwarmCore
import SwarmModel

/// Keeps track of the ports that are between two services, and gives them back if the taker is refused.
struct PortTransit {
    /// The swarm frees a port a moment after the write that gives it up.
    private static let releaseTimeout: Duration = .seconds(10)
    private static let pollInterval: Duration = .milliseconds(20)

    private let order: DeploymentOrder
    private let state: StackState
    /// The keys of the steps that the engine has taken.
    private var written: Set<String> = []

    init(_ order: DeploymentOrder, over state: StackState) { (self.order, self.state) = (order, state) }

    /// The ports that one service has given up, and the other has not taken.
    var open: [PortHandover] {
        order.handovers.filter { written.contains($0.from) && !written.contains($0.to) }.map(\.ports)
    }

    mutating func noteWrite(_ key: String) { written.insert(key) }

    /// Returns the service once it no longer holds the ports, or as it is at the timeout.
    static func awaitRelease(of ports: [PortHandover], by id: ObjectID, _ client: EngineClient) async -> Service? {
        let deadline: ContinuousClock.Instant = .now + releaseTimeout
        while let service = try? await client.service(id) {
            guard ports.contains(where: { $0.isStillHeld(by: service) }), .now < deadline,
                (try? await Task.sleep(for: pollInterval)) != nil
            else { return service }
        }
        return nil
    }

    /// Gives each giver of an open port its earlier spec, and returns their names. A removed one stays removed.
    mutating func giveBack(_ client: EngineClient) async -> [String] {
        var (tried, restored): (Set<String>, [String]) = ([], [])
        // A giver may have taken a port itself, which is then open in its turn.
        while let name = open.map(\.giver).first(where: { !tried.contains($0) }) {
            tried.insert(name)
            let query: Query = ["registryAuthFrom": "spec"]
            guard let old = state.services.first(where: { $0.spec.name == name }),
                let now = try? await client.service(old.id),
                (try? await ServiceUpdater.update(now, to: old.spec, query: query, using: client)) != nil
            else { continue }
            let taken: [PortHandover] = order.handovers.map(\.ports).filter { $0.taker == name }
            _ = await Self.awaitRelease(of: taken, by: old.id, client)
            written = written.filter { order.writes[$0]?.name != name }
            restored.append(name)
        }
        return restored
    }
}
