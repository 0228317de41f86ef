import EngineHTTP
import Monitoring
import NIOHTTP1
import SwarmModel
import Tracing

/// Records a span for an API request, around its auditor.
///
/// The span has the route's pattern and the status. A path, a query or an error may repeat a client's secret.
struct RequestTracer: RequestAuditor {
    let tracer: OTLPTracer
    let auditor: any RequestAuditor

    /// The caller with the current request's span, if that is recorded.
    static func addingSpan(to principal: Principal) -> Principal {
        var principal = principal
        principal.traceParent = InstrumentationContext.current?.trace.flatMap { $0.isSampled ? $0.traceParent : nil }
        return principal
    }

    func audit(_ attempt: RequestAttempt, _ serve: () async -> RequestOutcome) async -> Response {
        let (method, pattern) = (attempt.route.method, attempt.route.pattern)
        let parent = attempt.traceParent.flatMap(TraceContext.init(traceParent:))
        // Clients poll, so a read starts no trace of its own.
        guard parent != nil || method != .GET && method != .HEAD else { return await auditor.audit(attempt, serve) }
        let span = tracer.startSpan(
            "\(method.rawValue) \(pattern)", context: InstrumentationContext(parent), ofKind: .server)
        let response = await InstrumentationContext.$current.withValue(span.context) {
            await auditor.audit(attempt, serve)
        }
        let status = response.status.code
        span.attributes = [
            "http.request.method": .string(method.rawValue), "http.route": .string(pattern),
            "http.response.status_code": .int64(Int64(status)),
        ]
        // By OpenTelemetry's conventions, a client's mistake is not an error of the server's span.
        if status >= 500 {
            span.attributes["error.type"] = String(status)
            span.setStatus(SpanStatus(code: .error))
        }
        span.end()
        return response
    }
}
