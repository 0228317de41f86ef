import Compose
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmCLI

@Suite struct RolloutOutputTests {
    private static let now: Timestamp = Timestamp(nanoseconds: 1_800_000_000_000_000_000)
    private static let timed: UpdateStatus = UpdateStatus(state: "updating", message: "canary step 1 of 2: holding")
    private static let manual: UpdateStatus = UpdateStatus(
        state: "updating", message: "canary step 2 of 2: waiting for promotion")

    @Test func `a stack deployment stops waiting at a manual step and names the service`() {
        var rollout: StackRollout = StackRollout([StackRollout.Step(key: "web", isChanged: true)])
        _ = rollout.next()
        rollout.receive(.applied("web"))
        for (status, isSettled) in [(Self.timed, false), (Self.manual, true)] {
            let service: Service = ServiceWaitTests.seen([.running], update: status).service
            rollout.receive(.observed(["web": ServiceProgress(service, tasks: [], current: [], lost: [])]))
            #expect(rollout.isSettled == isSettled)
        }
        #expect(rollout.held.map(\.message) == [Self.manual.message])
    }

    @Test func `the description says when nothing was measured, and when faults end`() {
        var report: RolloutReport = RolloutReport()
        report.canary = CanaryReport(state: "holding", step: 1, steps: ["5%:10m0s"], share: Share(hundredths: 500))
        report.canary?.unansweredNodes = ["node3"]
        (report.faultsEndAt, report.faultsHaveEnded) = (Self.now + .seconds(-300), true)
        let lines: [String] = RolloutDescription.lines(report, now: Self.now)
        #expect(lines.contains(" Measured:\tno connection was measured; no answer from node3"))
        #expect(lines.last == "Faults:\t\tended 5 minutes ago (2027-01-15T07:55:00Z)")
    }

    @Test func `history names the changed fields without their values`() throws {
        var spec: ServiceSpec = ServiceSpec(taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "v1")))
        let first: ServiceRevision = ServiceRevision(number: 4, spec: spec)
        spec.taskTemplate.containerSpec?.image = "v2"
        spec.taskTemplate.containerSpec?.env = ["PASSWORD=secret"]
        let listing: Listing = RevisionListing.listing(
            [first, ServiceRevision(number: 5, spec: spec)], now: Self.now, truncates: false)
        #expect(try listing.render(format: "{{.Revision}} {{.Changes}}") == "5 Env[PASSWORD], Image\n4 \n")
    }
}
