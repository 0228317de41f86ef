import Reports
import SwarmClient
import SwarmCore

/// Warns of blocked paths between the nodes of a deployment. No error here ends the wait, or changes its status.
struct PathWatch {
    /// Tasks that wait for each other in vain may never become healthy, so a long wait asks too.
    private static let interval: Duration = .seconds(20)
    private static let maximumWarnings: Int = 5

    private let name: String
    private let kind: Explanation.Kind
    private var nextCheck: Instant = StackClock.now + PathWatch.interval
    private var said: Set<String> = []

    init(_ kind: Explanation.Kind, _ name: String) { (self.kind, self.name) = (kind, name) }

    /// May be called on every poll. It asks the daemon less often, and once more when the wait `isDone`.
    mutating func check(_ invocation: Invocation, isDone: Bool) async {
        guard isDone || StackClock.now >= nextCheck && said.isEmpty, !Interrupt.happened else { return }
        let query: Query = ["type": kind.rawValue, "tail": "0", "paths": "1"]
        let explanation: Explanation? = try? await invocation.client.get("/swarmd/explain/" + name, query)
        nextCheck = StackClock.now + Self.interval
        for finding in explanation?.findings ?? [] where finding.reason == "path-blocked" {
            guard said.count < Self.maximumWarnings, said.insert(finding.message).inserted else { continue }
            let remedy: String = finding.remedies.joined(separator: " ")
            invocation.console.complain("Warning: \(finding.message). \(remedy)".printable)
        }
    }
}
