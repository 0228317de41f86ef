/// Writes Prometheus' text format, version 0.0.4.
struct PrometheusText {
    private(set) var text = ""

    mutating func begin(_ name: String, _ kind: MetricKind, help: String) {
        let name = Self.identifier(name)
        text += "# HELP \(name) \(Self.escaped(help, escapesQuotes: false))\n# TYPE \(name) \(kind.name)\n"
    }

    mutating func add(_ series: Series, labels: [(String, String)]) {
        let (name, sample) = (Self.identifier(series.name), series.sample)
        let labels = labels.map { "\(Self.identifier($0))=\"\(Self.escaped($1, escapesQuotes: true))\"" }
        guard case .histogram(let bounds) = series.kind else { return line(name, labels, sample.value) }
        var count: UInt64 = 0
        for (bound, observations) in zip(bounds + [.infinity], sample.buckets) {
            count += observations
            line(name + "_bucket", labels + ["le=\"\(Self.number(bound))\""], Double(count))
        }
        line(name + "_sum", labels, sample.value)
        line(name + "_count", labels, Double(count))
    }

    private mutating func line(_ name: String, _ labels: [String], _ value: Double) {
        let braces = labels.isEmpty ? "" : "{\(labels.joined(separator: ","))}"
        text += "\(name)\(braces) \(Self.number(value))\n"
    }

    private static func number(_ value: Double) -> String {
        if value.isNaN { return "NaN" }
        if value.isInfinite { return value < 0 ? "-Inf" : "+Inf" }
        return Int64(exactly: value).map { "\($0)" } ?? "\(value)"
    }

    /// Replaces what a metric's or label's name may not contain.
    private static func identifier(_ name: String) -> String {
        let valid = String(name.map { $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "_" })
        return valid.first?.isNumber == false ? valid : "_" + valid
    }

    private static func escaped(_ text: String, escapesQuotes: Bool) -> String {
        var result = ""
        for scalar in text.unicodeScalars {
            switch scalar {
            case "\\": result += "\\\\"
            case "\n": result += "\\n"
            case "\"" where escapesQuotes: result += "\\\""
            default: result.unicodeScalars.append(scalar)
            }
        }
        return result
    }
}
