import SwarmCore
import SwarmModel
import Testing

@testable import SwarmCLI

@Suite struct WarningLineTests {
    private func failure(_ image: String, _ error: SwarmError, keeps: Bool = false) -> LookupWarning {
        var task: TaskSpec = TaskSpec()
        task.containerSpec = ContainerSpec(
            image: keeps ? image + "@sha256:" + String(repeating: "a", count: 64) : image)
        return LookupWarning(image: image, error: error, service: "s-\(image)", deployed: keeps ? task : nil, new: task)
    }

    /// The messages are alike, so only the codes tell the causes apart.
    private var failures: [LookupWarning] {
        [
            failure("a:1", SwarmError(.unavailable, "no")), failure("b:1", SwarmError(.notFound, "no")),
            failure("c:1", SwarmError(.unauthenticated, "no", reason: .registry(.loginRequired))),
            failure("d:1", SwarmError(.notFound, "no")), failure("e:1", SwarmError(.unavailable, "no")),
        ]
    }

    @Test func `each cause of failed lookups takes one line, and Docker's warning follows once`() throws {
        let lines: [String] = LookupWarning.lines(failures, isQuiet: false)
        try #require(lines.count == 4)
        #expect(lines[0].contains("images b:1, d:1, because the registry has no such tag"))
        #expect(lines[1].contains("image c:1, because the registry needs a login"))
        #expect(lines[2].contains("images a:1, e:1, because the registry cannot be reached"))
        #expect(lines[3].hasPrefix("image a:1 could not be accessed on a registry to record\nits digest."))
    }

    @Test func `the dashboard mentions a login only where one is needed`() {
        let lines: [String] = LookupWarning.lines(failures, isQuiet: false, isHosted: true)
        #expect(lines.map { $0.contains("login") } == [false, true, false])
    }

    @Test func `a missing tag and an earlier image are reported also with --quiet`() throws {
        let kept: [LookupWarning] = ["f:1", "g:1"].map { failure($0, SwarmError(.unavailable, "no"), keeps: true) }
        let lines: [String] = LookupWarning.lines(failures + kept, isQuiet: true)
        try #require(lines.count == 2)
        #expect(lines[0].contains("has no such tag"))
        #expect(lines[1].contains("service s-f:1 keeps its earlier image") && lines[1].contains("(also s-g:1)"))
    }

    @Test func `labels that were meant to be options get a warning, unless the daemon refuses them`() {
        let lines: [String] = StrayLabels.warnings(
            labels: ["com.swarm.allow.from=none", "com.swarmd.allow.form=none", "swarmd.allow.to", "team=a"],
            containerLabels: ["com.swarmd.allow.from=none", "com.swarm.ready.tcp=80"])
        #expect(
            lines == [
                "Warning: the label com.swarm.allow.from has no effect: write com.swarmd.allow.from "
                    + "(also swarmd.allow.to)",
                "Warning: the container label com.swarm.ready.tcp has no effect: give the service the label "
                    + "com.swarmd.ready.tcp",
            ])
    }
}
