import Reports
import SwarmCLI
import SwarmCore
import Testing

struct ExplanationTextTests {
    private func text(_ finding: Explanation.Finding, name: String = "web", listsAll: Bool = false) -> String {
        let explanation = Explanation(kind: .service, id: "id", name: name, summary: "0 of 1", findings: [finding])
        return ExplanationText(explanation, listsAll: listsAll).text
    }

    @Test func `nodes are listed under their reason, and passed filters only on request`() {
        var finding = Explanation.Finding(.problem, topic: "scheduling", reason: "", "task web.1 is pending")
        let checks = [
            Explanation.Check(filter: "cpu", isPassed: true, detail: "needs 1 CPU"),
            Explanation.Check(filter: "memory", isPassed: false, detail: "needs 4GiB"),
        ]
        let nodes = ["node1", "node10"].map { Explanation.NodeChecks(id: $0, name: $0, checks: checks) }
        finding.nodeGroups = [Explanation.NodeGroup(title: "not enough memory", count: 500, nodes: nodes)]
        finding.remedies = ["Add a node."]
        let expected = """
            service web: 0 of 1

            PROBLEM  task web.1 is pending
                     500 nodes: not enough memory
                       node1   needs 4GiB
                       node10  needs 4GiB
                       and 498 more; --all lists them
                     Remedy: Add a node.

            """
        #expect(text(finding) == expected)
        #expect(
            text(finding, listsAll: true).contains("node1   ok    needs 1 CPU\n                   FAILS needs 4GiB"))
    }

    @Test func `users' text cannot move the cursor or forge a line`() {
        let hostile = "a\u{1b}[2J\u{9b}\u{202e}\r\nPROBLEM  forged\u{7}"
        var finding = Explanation.Finding(.info, topic: "", reason: "", hostile)
        (finding.details, finding.remedies) = ([hostile], [hostile])
        var output = Explanation.Output(taskID: "id", task: hostile, nodeID: "id", node: hostile)
        output.health = [Explanation.HealthResult(time: .zero, exitCode: 1, output: hostile)]
        output.logs = [Explanation.LogEntry(time: .zero, stream: "stdout", text: "\tat \u{1b}[31mmain\r")]
        finding.output = output
        let printed = text(finding, name: hostile)
        #expect(printed.unicodeScalars.allSatisfy { $0 == "\n" || (0x20..<0x7F).contains($0.value) })
        #expect(!printed.contains("\nPROBLEM") && printed.contains("  | PROBLEM  forged\\u0007\n"))
        #expect(printed.contains("  |     at \\u001b[31mmain\n"))
    }

    @Test func `completion offers services, tasks, nodes and the types`() {
        #expect(Completion(of: ["explain", ""], in: SwarmCommand.root).nouns == [.service, .task, .node, .stack])
        let types = Completion(of: ["explain", "--type", ""], in: SwarmCommand.root).words
        #expect(types.map(\.text) == ["node", "service", "stack", "task"])
    }
}
