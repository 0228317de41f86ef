/// The values of `--log-driver`, apart from `none`.
package enum LogDriver: String, CaseIterable, Sendable {
    case fluentd, gelf, journald
    case jsonFile = "json-file"
    case local, syslog

    /// The empty name is the default driver.
    package init?(name: String) {
        self.init(rawValue: name.isEmpty ? Self.jsonFile.rawValue : name)
    }

    /// Whether the driver sends lines to a collector.
    package var hasCollector: Bool { self != .jsonFile && self != .local }

    /// The name of the `json-file` log in a container's directory.
    package static func jsonFileName(containerID: String) -> String { containerID + "-json.log" }

    /// The names that `--log-opt` accepts.
    var optionNames: Set<String> {
        let common = [
            "mode", "max-buffer-size", "cache-disabled", "cache-max-size", "cache-max-file", "cache-compress",
        ]
        let rotation = ["max-size", "max-file", "compress"]
        let attributes = ["tag", "labels", "labels-regex", "env", "env-regex"]
        let own =
            switch self {
            case .jsonFile, .local, .journald: [String]()
            case .syslog: ["address", "facility", "format", "tls-ca-cert", "tls-cert", "tls-key", "tls-skip-verify"]
            case .gelf:
                ["address", "compression-type", "compression-level", "tcp-max-reconnect", "tcp-reconnect-delay"]
            case .fluentd:
                [
                    "address", "async", "async-connect", "async-reconnect-interval", "buffer-limit", "max-retries",
                    "request-ack", "retry-wait", "sub-second-precision", "write-timeout", "read-timeout",
                ]
            }
        let shared = common + (hasCollector ? [] : rotation) + (self == .local ? [] : attributes)
        return Set(shared + own.map { "\(rawValue)-\($0)" })
    }
}
