import Monitoring
import SwarmCore

/// The daemon's settings for the server that answers `autoscale.query`.
enum PrometheusSettingRows {
    static let rows: [DaemonSetting] = [
        DaemonSetting(
            "prometheus-url", .value("URL"), "Prometheus server for autoscaling queries, such as http://127.0.0.1:9090"
        ) {
            guard $0.prometheus.setServer($1.text) else { throw invalid($1, PrometheusSettings.requirement) }
        },
        DaemonSetting("prometheus-header", .value("NAME=VALUE"), "Header of requests to Prometheus; can be repeated") {
            if !$1.isRepeated { $0.prometheus.headers = [:] }
            guard !$1.text.isEmpty else { return }
            let parts: [String] = $1.text.split(separator: "=", maxSplits: 1).map(String.init)
            guard parts.count == 2, let header = TraceSettings.header(parts[0], parts[1]) else {
                throw invalid($1, "NAME=VALUE")
            }
            $0.prometheus.headers[header.name] = header.value
        },
        DaemonSetting("prometheus-ca", .value("FILE"), "CA that signs Prometheus' certificate, instead of the system's")
        {
            $0.prometheus.caFile = $1.nonEmpty
            try $0.prometheus.check()
        },
    ]

    /// Leaves out the value, which may be a secret.
    private static func invalid(_ value: SettingValue, _ expected: String) -> SwarmError {
        SwarmError(.invalidArgument, "\(value.variable) in \(value.place): must be \(expected)")
    }
}

extension PrometheusSettings: FeatureSettings {}

extension DaemonConfiguration {
    var prometheus: PrometheusSettings {
        get { features[] }
        set { features[] = newValue }
    }
}
