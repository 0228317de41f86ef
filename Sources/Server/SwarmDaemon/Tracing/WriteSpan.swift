import Monitoring
import SwarmCore
import SwarmModel
import SwarmNode
import Tracing

/// The span of a traced write, from its arrival at the node machine until the leader's answer.
struct WriteSpan {
    private let span: ActiveSpan
    private let request: ControlRequest

    /// Makes the new span the parent of the request's commit. Returns nil unless the event is a traced request.
    init?(_ event: inout NodeEvent, tracer: OTLPTracer, isLeader: @autoclosure () -> Bool) {
        guard case .request(let ticket, let request, let tokens, var principal) = event,
            let parent = principal.traceParent.flatMap(TraceContext.init(traceParent:))
        else { return nil }
        let (name, kind): (String, SpanKind) = isLeader() ? ("submit", .internal) : ("forward to leader", .client)
        (span, self.request) = (tracer.startSpan(name, context: InstrumentationContext(parent), ofKind: kind), request)
        principal.traceParent = span.context.trace?.traceParent
        event = .request(ticket: ticket, request, freshTokens: tokens, principal: principal)
    }

    func end(_ result: Result<ControlResponse, SwarmError>) {
        if case .failure(let error) = result {
            span.attributes["error.type"] = error.code.rawValue
            span.setStatus(SpanStatus(code: .error, message: message(of: error)))
        }
        span.end()
    }

    /// Only an error about a service keeps its text, because only there is it known which values to hide.
    private func message(of error: SwarmError) -> String {
        switch request {
        case .createService(let spec, _), .updateService(_, _, let spec, _):
            spec.taskTemplate.spanMessage(error.message)
        default: error.code.rawValue
        }
    }
}
