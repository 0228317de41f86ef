import SwarmCore
import SwarmModel
import Testing

@testable import Dispatching

@Suite struct EndpointFingerprintTests {
    private func service() -> ServiceEndpoints {
        var service = ServiceEndpoints(id: "s1", name: "web", isRoundRobin: false)
        service.ports = [PortConfig(targetPort: 80, publishedPort: 8080)]
        let endpoints = (1...5).map { number in
            TaskEndpoint(
                taskID: "t\(number)", nodeID: "n1", taskName: "web.\(number)", containerID: "c", hostname: "h",
                addresses: ["front": IPv4Address(UInt32(number)), "back": IPv4Address(9)])
        }
        service.endpoints = KeyedList(endpoints)
        return service
    }

    @Test func `every change counts, and reusing a former fingerprint gives the same value`() {
        let changes: [(inout ServiceEndpoints) -> Void] = [
            { _ in }, { $0.ports[0].name = "http" }, { $0.aliases["other"] = ["www"] },
            { $0.endpoints[1].taskName = "renamed" }, { $0.endpoints[4].isServing = false },
            { $0.endpoints.remove(id: "t3") }, { $0.endpoints[4].taskID = "t9" }, { $0.endpoints = [] },
        ]
        let former = EndpointFingerprint(service())
        var values: Set<UInt64> = []
        for change in changes {
            var changed = service()
            change(&changed)
            #expect(EndpointFingerprint(changed, after: former).value == changed.fingerprint)
            values.insert(changed.fingerprint)
        }
        #expect(values.count == changes.count)
    }

    @Test func `another release's fingerprint causes only the endpoints to be sent, and changes nothing`() {
        var assignment = Assignment(nodeID: "n1")
        assignment.services = [service()]
        assignment.tasks.put(SwarmTask(id: "t1"))
        var held = assignment.fingerprints
        held[.endpoints("s1")] = 42
        let delta = assignment.delta(from: held)
        #expect(delta == AssignmentDelta(changed: [.endpoints(service())]))
        var updated = assignment
        updated.apply(delta)
        #expect(updated == assignment)
    }
}
