import SwarmCore

/// Where spans go, and which traces are recorded.
package struct TraceSettings: Sendable, Equatable {
    /// Nil turns tracing off.
    package var url: CollectorURL?
    /// By lowercase name.
    package var headers: [String: String] = [:]
    /// Nil trusts the system's CAs.
    package var caFile: String?
    package var certificateFile: String?
    package var keyFile: String?
    /// For one request to the collector.
    package var timeout: Duration = .seconds(10)
    package var sampler = TraceSampler()
    /// Attributes of every span's resource, such as `service.name`.
    package var resource: [String: String] = [:]
    /// The variables that were ignored, each with the reason.
    package private(set) var warnings: [String] = []

    package init() {}

    /// Reads OpenTelemetry's variables. An invalid one is only a warning, because it may be meant for other programs.
    package init(environment: [String: String]) {
        let variables = Variables(values: environment.filter { $0.key.hasPrefix("OTEL_") && !$0.value.isEmpty })
        readEndpoint(variables)
        readSampler(variables)
        if let (name, text) = variables.exporter("HEADERS") {
            let pairs = Self.pairs(text)?.map { Self.header($0.key, $0.value) }
            if let valid = pairs?.compactMap(\.self), valid.count == pairs?.count {
                for header in valid { headers[header.name] = header.value }
            } else {
                ignore(name, "NAME=VALUE pairs, separated by commas")
            }
        }
        caFile = variables.exporter("CERTIFICATE")?.text
        certificateFile = variables.exporter("CLIENT_CERTIFICATE")?.text
        keyFile = variables.exporter("CLIENT_KEY")?.text
        if let (name, text) = variables.exporter("TIMEOUT") {
            if let milliseconds = Int32(text), milliseconds > 0 {
                timeout = .milliseconds(milliseconds)
            } else {
                ignore(name, "a positive number of milliseconds")
            }
        }
        if let text = variables.values["OTEL_RESOURCE_ATTRIBUTES"] {
            let pairs = Self.pairs(text)
            for pair in pairs ?? [] { resource[pair.key] = pair.value }
            if pairs == nil { ignore("OTEL_RESOURCE_ATTRIBUTES", "KEY=VALUE pairs, separated by commas") }
        }
        if let name = variables.values["OTEL_SERVICE_NAME"] { resource["service.name"] = name }
    }

    /// Returns nil unless the text is a number from 0 to 1.
    package static func ratio(_ text: String) -> Double? { Double(text).flatMap { (0...1).contains($0) ? $0 : nil } }

    /// Parses `KEY=VALUE,KEY=VALUE` with percent-encoded values. Returns nil if any pair is malformed.
    package static func pairs(_ text: String) -> [(key: String, value: String)]? {
        var pairs: [(key: String, value: String)] = []
        for item in text.split(separator: ",") where !item.trimmed.isEmpty {
            let parts = item.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(\.trimmed)
            guard parts.count == 2, !parts[0].isEmpty, let value = parts[1].percentDecoded else { return nil }
            pairs.append((parts[0], value))
        }
        return pairs
    }

    /// Returns nil if HTTP does not allow the name or the value.
    package static func header(_ name: String, _ value: String) -> (name: String, value: String)? {
        let isToken = name.isAlphanumeric(or: "!#$%&'*+-.^_`|~")
        return isToken && value.utf8.allSatisfy { $0 >= 0x20 && $0 != 0x7f } ? (name.lowercased(), value) : nil
    }

    private struct Variables {
        let values: [String: String]

        /// The variable for traces takes precedence over the one for all signals.
        func exporter(_ suffix: String) -> (name: String, text: String)? {
            for name in ["OTEL_EXPORTER_OTLP_TRACES_" + suffix, "OTEL_EXPORTER_OTLP_" + suffix] {
                if let text = values[name] { return (name, text) }
            }
            return nil
        }
    }

    private mutating func readEndpoint(_ variables: Variables) {
        let exporters = (variables.values["OTEL_TRACES_EXPORTER"] ?? "otlp").lowercased().split(separator: ",")
        guard variables.values["OTEL_SDK_DISABLED"]?.lowercased() != "true",
            exporters.map(\.trimmed).contains("otlp"), let (name, text) = variables.exporter("ENDPOINT")
        else { return }
        if let format = variables.exporter("PROTOCOL"), format.text.lowercased() == "grpc" {
            return warnings.append("\(name) is ignored: \(format.name) is grpc, but swarmd sends only http/protobuf")
        }
        url = CollectorURL(text, isBase: name == "OTEL_EXPORTER_OTLP_ENDPOINT")
        if url == nil { ignore(name, CollectorURL.requirement) }
    }

    private mutating func readSampler(_ variables: Variables) {
        guard let name = variables.values["OTEL_TRACES_SAMPLER"]?.lowercased() else { return }
        let followsParent = name.hasPrefix("parentbased_")
        switch name.trimmingPrefix("parentbased_") {
        case "always_on": sampler = TraceSampler(ratio: 1, followsParent: followsParent)
        case "always_off": sampler = TraceSampler(ratio: 0, followsParent: followsParent)
        case "traceidratio":
            let ratio = Self.ratio(variables.values["OTEL_TRACES_SAMPLER_ARG"] ?? "1")
            if ratio == nil { ignore("OTEL_TRACES_SAMPLER_ARG", "a number from 0 to 1") }
            sampler = TraceSampler(ratio: ratio ?? 1, followsParent: followsParent)
        default: ignore("OTEL_TRACES_SAMPLER", "always_on, always_off or traceidratio, with or without parentbased_")
        }
    }

    /// The warning leaves out the value, which may be a secret.
    private mutating func ignore(_ name: String, _ expected: String) {
        warnings.append("\(name) is ignored: it must be \(expected)")
    }
}
