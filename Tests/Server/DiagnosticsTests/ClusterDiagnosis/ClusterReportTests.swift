import Reports
import SwarmCore
import Testing

@testable import Diagnostics

struct ClusterReportTests {
    private typealias Round = Result<Observation, SwarmError>

    private func report(_ results: [String: Round], paths: [NodePath: Round] = [:]) -> DoctorReport {
        func tracker<Subject>(_ results: [Subject: Round]) -> DifferenceTracker<Subject> {
            var tracker = DifferenceTracker(Array(results.keys), wait: .zero)
            for (subject, result) in results { tracker.record(result, of: subject, round: (.zero, .zero)) }
            return tracker
        }
        return ClusterReport(SampleSwarm().store, nodes: tracker(results), paths: tracker(paths))
            .report(hostname: "node1")
    }

    private func seen(_ messages: [String] = []) -> Round {
        let differences = messages.map { Difference(.dns, id: $0, $0, remedy: "restart") }
        return .success(Observation(checks: [.dns], differences: differences))
    }

    @Test func `equal differences of several nodes are one finding`() {
        let report = report(["n1": seen(), "n2": seen(["web is wrong"]), "n3": seen(["web is wrong"])])
        #expect(report.problems.map(\.nodes) == [["node2", "node3"]])
        #expect(
            report.text == """
                ok       nodes        3 nodes responded
                PROBLEM  dns          node2, node3: web is wrong
                                      Remedy: restart

                1 problem found in a swarm of 3 nodes.

                """)
    }

    @Test func `a silent node is one problem`() {
        let silent: Round = .failure(SwarmError(.unavailable, "refused"))
        let report = report(["n1": seen(), "n3": silent], paths: [NodePath(from: "n1", to: "n3"): silent])
        #expect(report.findings.map(\.status) == [.problem, .ok])
        #expect(report.findings[0].message == "node3: no response: refused")
        #expect(report.findings[1].message.hasSuffix("on 1 node"))
    }

    @Test func `the findings of one check are limited`() {
        let report = report(["n1": seen((0..<500).map { "name \($0)" })])
        #expect(report.problems.count == 20)
        #expect(report.findings.last?.message == "480 more findings are not shown")
    }
}
