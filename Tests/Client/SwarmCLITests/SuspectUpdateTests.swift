import SwarmCore
import SwarmModel
import Testing

@testable import SwarmCLI

struct SuspectUpdateTests {
    /// Revision N is made at second N. An entry is an image, and then what else is special about the revision.
    private static func verdict(_ history: [String], since: Int64 = 0, until: Int64 = 99) -> String {
        func time(_ seconds: Int64) -> Timestamp { Timestamp(nanoseconds: seconds * 1_000_000_000) }
        let revisions: [ServiceRevision] = history.enumerated().map { index, entry in
            let words: [String] = entry.split(separator: ",").map(String.init)
            var spec: ServiceSpec = ServiceSpec(name: "web")
            spec.taskTemplate = TaskSpec(containerSpec: ContainerSpec(image: words[0]))
            if words.contains("restart") { spec.taskTemplate.forceUpdate = 1 }
            if words.contains("policy") { spec.labels = [EgressRule.label: "none"] }
            if words.contains("label") { spec.labels = ["route": "fixed"] }
            if words.contains("secret") {
                spec.taskTemplate.containerSpec?.secrets = [SecretReference(secretID: "id", secretName: "key")]
            }
            if words.contains("job") { spec.mode = ServiceMode(replicatedJob: ReplicatedJobMode()) }
            var revision: ServiceRevision = ServiceRevision(number: index + 1, spec: spec)
            revision.createdAt = words.contains("undated") ? nil : time(Int64(index + 1))
            let outcomes: [String] = ["updating", "paused", "superseded", "rolled back"]
            revision.outcome = words.first(where: outcomes.contains) ?? "completed"
            return revision
        }
        return switch SuspectUpdate.find(in: revisions, since: time(since), until: time(until)) {
        case .undo(let update, let target): "\(update.number) to \(target)"
        case .leave(let reason): reason
        }
    }

    @Test(arguments: [
        (["a", "b"], "2 to 1"), (["a", "b,updating"], "2 to 1"), (["a", "b,paused"], "2 to 1"),
        (["a", "b", "b,policy"], "2 to 1"), (["a", "b", "b,restart"], "2 to 1"), (["a", "b", "b,label"], "2 to 1"),
        (["a", "b,superseded", "c"], "3 to 1"), (["a", "b,rolled back", "a", "b"], "4 to 3"),
        (["a", "b", "b,policy,rolled back", "a,superseded", "c"], "5 to 1"),
    ])
    func `it returns to the last version that was rolled out`(history: [String], expected: String) {
        #expect(Self.verdict(history) == expected)
    }

    @Test(arguments: [
        (["a"], "no earlier version"), (["a", "a,policy"], "no earlier version"),
        (["a", "b,rolled back", "a,updating"], "return"), (["a", "b,rolled back", "a", "a,restart"], "return"),
        (["a", "b", "a"], "return"), (["b,rolled back", "a"], "return"), (["a", "a,secret"], "only secrets"),
        (["a,paused", "b"], "completely"), (["a", "b,undated"], "unknown"), (["a,job", "b,job"], "job"),
    ])
    func `it never rolls forward, or to what has not worked`(history: [String], reason: String) {
        #expect(Self.verdict(history).contains(reason))
    }

    @Test func `an old update and a later fix stay`() {
        #expect(Self.verdict(["a", "b", "b,restart"], since: 3).contains("too old"))
        #expect(Self.verdict(["a", "b", "c"], until: 2).contains("revision 3 came after"))
        #expect(Self.verdict(["a", "b", "b,label"], until: 2).contains("revision 3 came after"))
        #expect(Self.verdict(["a", "b", "b,policy", "b,policy,restart"], since: 2, until: 2) == "2 to 1")
    }
}
