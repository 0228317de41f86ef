import SwarmCore
import Testing

@testable import SwarmModel

struct StatusReasonTests {
    @Test func `a code holds whatever its text says, until an older leader changes the text`() {
        var status = TaskStatus(state: .pending)
        status.setError("reworded", .hostPortInUse)
        #expect(status.reason == .hostPortInUse && status.withResolvedReason.reason == .hostPortInUse)
        status.err = "no suitable node (max replicas per node limit exceed)"
        #expect(status.reason == .maxReplicas)
        status.err = nil
        #expect(status.reason == nil && status.withResolvedReason.storedReason == nil)
    }

    @Test(arguments: [
        ("task: non-zero exit (137): out of memory", "out-of-memory"), ("not ready: No such image", "not-ready"),
        ("task: non-zero exit (1): out of memory: dockerexec: unhealthy container", "unhealthy"),
        ("no suitable node (volume a is gone: run `swarmctl volume restore a`)", "volume-lost"),
        ("no suitable node (host-mode port already in use on 1 node)", "host-port-in-use"),
    ])
    func `the texts of earlier releases have their codes`(text: String, code: String) {
        #expect(TaskStatus(state: .failed, err: text).reason?.rawValue == code)
    }

    @Test func `a reworded update is still a canary`() {
        var status = UpdateStatus(state: "updating")
        status.setMessage("on hold", .canaryAwaitsPromotion)
        #expect(status.describesCanary && status.awaitsPromotion)
    }
}
