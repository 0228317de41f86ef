import CoreMetrics
import EngineHTTP
import NIOHTTP1
import Telemetry

/// Counts API requests. The labels hold a route's pattern and never a client's text, so their number is bounded.
struct RequestMetrics: Sendable {
    let registry: PrometheusRegistry

    func record(_ route: Router.Declaration?, _ status: HTTPResponseStatus, _ duration: Duration) {
        let labels = [("method", route?.method.rawValue ?? "other"), ("route", route?.pattern ?? "other")]
        Counter(
            "swarmd_api_requests_total", help: "API requests by route and status.",
            labels: labels + [("status", String(status.code))], registry: registry
        ).increment()
        Timer(
            "swarmd_api_request_duration_seconds", help: "Time until the response to an API request begins.",
            labels: labels, registry: registry
        ).record(duration)
    }
}
