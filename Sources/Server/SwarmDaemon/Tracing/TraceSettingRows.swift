import Monitoring
import SwarmCore

/// The daemon's settings for traces. They take precedence over OpenTelemetry's variables.
enum TraceSettingRows {
    static let rows: [DaemonSetting] = [
        DaemonSetting(
            "otlp-endpoint", .value("URL"), "Send traces to this OTLP/HTTP collector, such as http://jaeger:4318",
            default: "$OTEL_EXPORTER_OTLP_ENDPOINT"
        ) {
            $0.traces.url = CollectorURL($1.text, isBase: true)
            guard $0.traces.url != nil || $1.text.isEmpty else { throw invalid($1, CollectorURL.requirement) }
        },
        DaemonSetting("otlp-header", .value("NAME=VALUE"), "Header of requests to the collector; can be repeated") {
            let expected = "NAME=VALUE, with %2C for a comma and %25 for a percent sign"
            guard let pairs = TraceSettings.pairs($1.text) else { throw invalid($1, expected) }
            for pair in pairs {
                guard let header = TraceSettings.header(pair.key, pair.value) else { throw invalid($1, expected) }
                $0.traces.headers[header.name] = header.value
            }
        },
        DaemonSetting("otlp-ca", .value("FILE"), "CA that signs the collector's certificate, instead of the system's") {
            $0.traces.caFile = $1.nonEmpty
        },
        DaemonSetting(
            "trace-sample-ratio", .value("RATIO"), "Share of requests without a traceparent that are traced, 0 to 1",
            default: "1"
        ) {
            guard let ratio = TraceSettings.ratio($1.text) else { throw $1.invalid("a number from 0 to 1") }
            $0.traces.sampler = TraceSampler(ratio: ratio)
        },
        DaemonSetting("trace-attribute", .value("KEY=VALUE"), "Resource attribute of all spans; can be repeated") {
            guard let pairs = TraceSettings.pairs($1.text) else { throw $1.invalid("KEY=VALUE") }
            for pair in pairs { $0.traces.resource[pair.key] = pair.value }
        },
    ]

    /// Leaves out the value, which may be a secret.
    private static func invalid(_ value: SettingValue, _ expected: String) -> SwarmError {
        SwarmError(.invalidArgument, "\(value.variable) in \(value.place): must be \(expected)")
    }
}
