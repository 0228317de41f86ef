import SwarmModel

/// Accepts the nodes that have the task's CDI devices free.
struct DeviceFilter: NodeFilter {
    var claims: [DeviceClaim] = []
    /// The task's generic resources, which may take devices of the same kinds.
    var counted: [String: Int64] = [:]

    func accepts(_ node: Int, _ ledger: NodeLedger, _ tally: ServiceTally) -> Bool {
        guard !claims.isEmpty else { return true }
        var pool: GenericPool = ledger.freeGeneric[node]
        return pool.claim(claims, and: counted) != nil
    }
}

extension SwarmTask {
    /// Records which of the task's generic resources are CDI devices. Its node applies only these.
    mutating func noteDevices(on node: Node) {
        guard let given = genericResources else { return }
        let held: [NamedGenericResource] = given.compactMap(\.named)
            .filter { node.description.offersDevices(ofKind: $0.kind) }
        devices = held.isEmpty ? nil : held.map(\.qualifiedName)
    }
}
