import APITypes
import Reports
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import Diagnostics

@Suite struct ReleaseFindingTests {
    private var stage = RehearsalStage(nodes: 2)

    private static func web(_ image: String) -> ServiceSpec {
        RehearsalStage.service("web", image: image, replicas: 2, ["release.command": "migrate"])
    }

    private func explanation() throws -> Explanation { try Explainer(stage.store, at: stage.time).explain("web") }

    @Test mutating func `a rehearsal takes the command to succeed, and reports only the service`() {
        stage.deploy(Self.web("v1"))
        #expect(stage.store.servingTasks(of: "web").count == 2)
        #expect(stage.play(Self.web("v2")).text == "service web restarts 2 tasks")
    }

    @Test mutating func `a command that runs is a wait, and one that has failed a problem with its output`() throws {
        stage.deploy(.service(spec: Self.web("v1")), settles: false)
        #expect(try explanation().finding("release-command-running").severity == .waiting)
        #expect(try explanation().verdict == "starting")

        var task: SwarmTask = try #require(stage.store.tasks.sorted.first { $0.runsReleaseCommand })
        task.status.state = .failed
        task.status.containerStatus = ContainerStatus(containerID: "c", exitCode: 7)
        stage.commit([.update(.task(task))])
        stage.deploy(.wait)
        let failure: Explanation.Finding = try explanation().finding("release-command-failed")
        #expect(failure.severity == .problem && failure.message.hasSuffix("exited with 7"))
        #expect(try failure.output?.taskID == task.id && explanation().verdict == "down")
    }
}
