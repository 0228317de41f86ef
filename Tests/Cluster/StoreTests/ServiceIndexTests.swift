import Store
import SwarmCore
import SwarmModel
import Testing

/// The store's indexes of services must give what a scan of all objects gives.
@Suite struct ServiceIndexTests {
    private var store = ObjectStore()
    private var generator = SeededGenerator(seed: 11)
    private let now = Timestamp(nanoseconds: 1)

    private mutating func pick(_ count: Int) -> Int { Int.random(in: 0..<count, using: &generator) }

    private mutating func changeSomething() {
        let (serviceID, taskID) = ("s\(pick(40))", "t\(pick(40))")
        let action: StoreAction
        switch pick(6) {
        case 0: action = .remove(.service, serviceID)
        case 1: action = .remove(.task, taskID)
        case 2:
            var task = store.tasks[taskID] ?? SwarmTask(id: taskID)
            task.serviceID = task.serviceID ?? serviceID
            action = store.tasks.contains(taskID) ? .update(.task(task)) : .create(.task(task))
        default:
            var service = store.services[serviceID] ?? Service(id: serviceID)
            service.spec.name = serviceID
            let address = IPv4Subnet(IPv4Address(UInt32(pick(30))), prefixLength: 24)
            service.endpoint.virtualIPs = [EndpointVirtualIP(networkID: "n\(pick(2))", addr: address)]
            action = store.services.contains(serviceID) ? .update(.service(service)) : .create(.service(service))
        }
        _ = store.apply(Transaction(actions: [action], time: now), at: store.index + 1)
    }

    @Test mutating func `virtual IPs and removed services with tasks are indexed`() {
        for _ in 0..<400 {
            changeSomething()
            let held = store.services.sorted.flatMap { $0.endpoint.virtualIPs ?? [] }.filter { $0.networkID == "n0" }
            #expect(Set(store.lookups.addresses["n0"].all) == Set(held.compactMap { $0.addr?.address }))
            let lost = Set(store.tasks.sorted.compactMap(\.serviceID)).subtracting(store.services.ids)
            #expect(store.lostServices == lost.sorted())
        }
    }

    @Test mutating func `a pass checks exactly the services that have changed, are unsettled or are due`() {
        for time in Int64(0)..<300 {
            let now = Timestamp(nanoseconds: time)
            for _ in 0..<pick(4) { changeSomething() }
            let unsettled = store.services.ids.filter { store.settledUntil($0, at: now) == nil }
            #expect(store.serviceIDsToCheck(at: now) == unsettled)
            var draft = StoreDraft(store, maximumActions: 1)
            for id in unsettled {
                switch pick(8) {
                case 0: draft.unsettle(id)
                case 1...4: draft.settle(id, until: now + .nanoseconds(1 + pick(9)))
                default: draft.settle(id, until: nil)
                }
            }
            draft.settleNodes()
            store.settled = draft.store.settled
            #expect(store.nextRevisit == store.services.ids.compactMap { store.settledUntil($0, at: now) ?? nil }.min())
        }
    }
}
