package import SwarmModel
package import SwarmNode
import Synchronization

/// What a handler learns about its request, and the request's audit record needs. It is local to the request's task.
package final class RequestNotes: Sendable {
    /// An object of one node, which the store does not have.
    package struct Object: Sendable {
        package var kind: String
        package var name: String
        package var id: String
        package var labels: [String: String]
        package var image: String
    }

    package struct Content: Sendable {
        package var object: Object?
        /// What the handler submitted to the leader, which puts the request's author into its log entry.
        package var request: ControlRequest?
        /// What the handler was asked to create a container from.
        package var container: ContainerSpec?
        /// The response begins before the work is done, so its status does not tell the result.
        package var reportsInBody = false
        package var hasFailed = false
        /// Why the request was refused, if the response has a status of success all the same.
        package var refusal: String?

        package init() {}
    }

    private static let local = TaskLocal<RequestNotes?>(wrappedValue: nil)
    private let content = Mutex(Content())

    package init() {}

    /// Nil if the request is not one that is recorded.
    package static var current: RequestNotes? { local.get() }

    /// Names the request's object. The first one counts.
    package static func note(
        _ kind: String, name: String, id: String = "", labels: [String: String], image: String = ""
    ) {
        current?.change {
            $0.object = $0.object ?? Object(kind: kind, name: name, id: id, labels: labels, image: image)
        }
    }

    /// A client whose review ends in a refusal sends no write, so this is the audit log's only record of its attempt.
    package static func note(_ kind: String, refusing writes: DeploymentReview, _ reasons: [String]) {
        guard !reasons.isEmpty else { return }
        let labels: [String: String] = writes.services?.first?.labels ?? writes.networks?.first?.labels ?? [:]
        note(kind, name: labels[StackLabel.namespace] ?? "", labels: labels)
        current?.change { $0.refusal = reasons.joined(separator: "; ") }
    }

    package func change(_ body: (inout Content) -> Void) { content.withLock { body(&$0) } }

    /// Runs `body` with these notes as the current ones.
    package func collect<Value>(_ body: () async -> Value) async -> Value {
        await Self.local.withValue(self) { await body() }
    }

    /// Empties the notes: a task that the handler started may keep them long after the request.
    package func take() -> Content { content.withLock { exchange(&$0, with: Content()) } }
}
