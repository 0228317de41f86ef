import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

/// Random changes, between which plans are cut short, lost or committed in part.
@Suite struct ParkingPropertyTests {
    private var swarm = WaitingSwarm(nodes: 3)

    private mutating func pick(_ count: Int) -> Int { Int.random(in: 0..<count, using: &swarm.generator) }

    private mutating func changeService() {
        let (name, other) = ("s\(pick(5))", "s\(pick(5))")
        let isNew: Bool = swarm.store.services.named(name) == nil
        let (kinds, amount, mode) = ((0..<(isNew ? 3 : 1)).map { _ in pick(15) }, pick(4), pick(8))
        let replicas = UInt64(1 + pick(9))
        // Some of these are refused.
        try? swarm.deploy(name) { spec in
            if isNew {
                spec.labels = [StackLabel.namespace: "stack\(amount % 2)"]
                spec.scale(to: replicas)
                if mode == 0 { spec.mode = ServiceMode(global: GlobalMode()) }
                if mode == 1 { spec.mode = ServiceMode(replicatedJob: .init(maxConcurrent: 4, totalCompletions: 9)) }
            }
            for kind in kinds {
                switch kind {
                case 0: if spec.mode.replicated != nil { spec.scale(to: replicas) }
                case 1, 2: spec.taskTemplate.placement = Placement(maxReplicas: UInt64(amount))
                case 3: spec.taskTemplate.placement = Placement(constraints: ["node.labels.a==\(amount % 2)"])
                case 4, 5, 6: spec.reserveRoom(cpus: Int64(amount))
                case 7: spec.useHostPort(80)
                case 8: spec.set("placement.priority", "\(amount - 2)")
                case 9:
                    spec.labels?[StackLabel.namespace] = nil
                    spec.set(amount == 0 ? "placement.with" : "placement.avoid", other)
                case 10, 11: spec.taskTemplate.networks = [NetworkAttachmentConfig(target: "net\(amount % 2)")]
                case 12:
                    let source: String = amount == 0 ? "data{{.Task.Slot}}" : "shared"
                    spec.taskTemplate.containerSpec?.mounts = [Mount(type: "volume", source: source, target: "/data")]
                case 13: spec.updateConfig = UpdateConfig(order: amount < 2 ? "start-first" : "stop-first")
                default: spec.taskTemplate.forceUpdate = (spec.taskTemplate.forceUpdate ?? 0) + 1
                }
            }
        }
    }

    private mutating func changeSomething() {
        let (node, amount) = ("n\(1 + pick(3))", pick(4))
        switch pick(24) {
        case 0...3: changeService()
        case 4: if amount == 0 { try? swarm.submit(.removeService(id: swarm.store.services.ids.first ?? "")) }
        case 5: swarm.changeNode(node) { $0.spec.labels = ["a": "\(amount % 2)"] }
        case 6: swarm.changeNode(node) { $0.spec.availability = amount == 0 ? "drain" : "active" }
        case 7: swarm.changeNode(node) { $0.status.state = amount == 0 ? "down" : "ready" }
        case 8, 9:
            let running: [SwarmTask] = swarm.store.tasks.sorted.filter { $0.status.state == .running }
            guard let task = running.randomElement(using: &swarm.generator) else { return }
            swarm.report([(task.id, amount == 0 ? .complete : .failed)])
        case 10...15: swarm.report(swarm.reports.filter { _ in pick(4) > 0 })
        case 16, 17: swarm.time = swarm.time + .seconds(6)
        default: break
        }
    }

    private func checkIndexes() {
        let (store, tasks): (ObjectStore, [SwarmTask]) = (swarm.store, swarm.store.tasks.sorted)
        for service in store.services.ids {
            let own: [SwarmTask] = tasks.filter { $0.serviceID == service }
            let placed = own.filter {
                $0.desiredState <= .complete && $0.status.state >= .assigned && !$0.status.state.isTerminal
            }
            var counts: [ObjectID?: Int] = [:]
            store.lookups.placement.forEachNode(of: service) { counts[$0] = $1 }
            #expect(counts == Dictionary(grouping: placed, by: \.nodeID).mapValues(\.count))
            let failed: [ObjectID] = own.filter { [.failed, .rejected].contains($0.status.state) && $0.nodeID != nil }
                .map(\.id)
            #expect(store.lookups.placement.failedTasks(of: service, after: .zero).sorted() == failed)
        }
        for network in store.networks.ids {
            func addresses(of tasks: [SwarmTask]) -> [IPv4Address] {
                tasks.flatMap { $0.networksAttachments ?? [] }.filter { $0.network.id == network }
                    .compactMap { $0.addresses?.first?.address }
            }
            let virtual: [IPv4Address] = store.services.sorted.flatMap { $0.endpoint.virtualIPs ?? [] }
                .filter { $0.networkID == network }.compactMap { $0.addr?.address }
            let used: [IPv4Address] = virtual + addresses(of: tasks.filter { !$0.status.state.isTerminal })
            let index: NetworkAddresses = store.lookups.addresses[network]
            #expect(Set(index.all.filter(index.isInUse)).sorted() == used.sorted())
            #expect(Set(index.all) == Set(virtual + addresses(of: tasks)))
            #expect(index.highest == addresses(of: tasks).max())
        }
    }

    @Test(arguments: UInt64(1)...6)
    mutating func `parking changes no plan`(seed: UInt64) throws {
        swarm = WaitingSwarm(nodes: 3, seed: seed)
        try swarm.addNetwork("net0", subnet: "10.8.0.0/29")
        try swarm.addNetwork("net1", subnet: "10.9.0.0/28")
        for step in 0..<300 where swarm.difference == nil {
            changeSomething()
            let actions: [StoreAction] = swarm.plan(maximumActions: pick(8) == 0 ? 1 + pick(4) : 500)
            if pick(10) == 0 { changeSomething() }
            swarm.commit(pick(12) == 0 ? Array(actions.prefix(pick(3))) : actions)
            if step % 50 == 49 { checkIndexes() }
        }
        #expect(swarm.difference == nil)
    }
}
