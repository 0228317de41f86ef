import Execution
import Monitoring
import SwarmCore
import SwarmModel
import Tracing

/// Records one operation on a traced task's container.
struct TaskSpan: Sendable {
    let tracer: OTLPTracer
    let name: String
    let parent: TraceContext
    let task: SwarmTask

    /// Nil for an operation that has no span.
    static func name(of operation: TaskOperation) -> String? {
        switch operation {
        case .ensureImage: "pull image"
        case .createContainer: "create container"
        case .startContainer: "start container"
        case .stopContainer: "stop container"
        case .attachNetwork, .withdraw, .detachNetwork, .removeContainer: nil
        }
    }

    func start() -> ActiveSpan {
        let span = tracer.startSpan(name, context: InstrumentationContext(parent))
        span.attributes = task.spanAttributes
        return span
    }

    /// Runs `body` in a span, which fails if `body` throws.
    func run(_ body: () async throws(SwarmError) -> TaskEvent) async throws(SwarmError) -> TaskEvent {
        let span = start()
        defer { span.end() }
        do { return try await body() } catch {
            span.attributes["error.type"] = error.code.rawValue
            span.setStatus(SpanStatus(code: .error, message: task.spec.spanMessage(error.description)))
            throw error
        }
    }
}

extension TaskSpec {
    /// An error about this spec, for a span. Spans leave the swarm, so it lacks the program's name too.
    func spanMessage(_ error: String) -> String {
        Redaction.text(Redaction.error(error, of: [self]), hiding: Redaction.values(in: self))
    }
}
