package import SwarmModel

/// Readings and decisions as events, logs and explanations print them.
enum ScalingText {
    /// At most three decimals, and none that are zero.
    static func number(_ value: Double) -> String {
        guard abs(value) < 1e12 else { return "\(value)" }
        let scale: Double = abs(value) < 10 ? 1000 : 10
        let text: String = "\((value * scale).rounded() / scale)"
        return text.hasSuffix(".0") ? String(text.dropLast(2)) : text
    }

    static func amount(_ value: Double, _ unit: MetricUnit?) -> String {
        switch unit {
        case .percent: number(value) + "%"
        case .cpus: number(value) + " CPUs"
        case .bytes: number(value / 1_048_576) + "MiB"
        case .connections, .number, nil: number(value)
        }
    }

    static func comparison(_ metric: String, _ value: Double, _ target: Double, _ unit: MetricUnit?) -> String {
        "\(metric) at \(amount(value, unit)) a task, target \(amount(target, unit))"
    }

    static func replicas(_ count: UInt64) -> String { count == 1 ? "1 replica" : "\(count) replicas" }
}

extension MetricReading {
    /// `cpu at 140% a task, target 70%: needs 4 replicas`.
    package var summary: String {
        guard let value, let desired else { return "\(name.rawValue): \(error ?? "not read yet")" }
        let gaps: [String] = [(missing, "without a sample"), (unready, "not ready")].filter { $0.0 > 0 }
            .map { "\($0.0) \($0.1)" }
        return ScalingText.comparison(name.rawValue, value, target, unit)
            + (gaps.isEmpty ? "" : " (\(gaps.joined(separator: ", ")))") + ": needs \(ScalingText.replicas(desired))"
    }
}

extension ScalingDecision {
    /// `2 to 6 replicas: cpu at 350% a task, target 70%; needs 10, limited by rate`.
    package var summary: String {
        let reading: String = ScalingText.comparison(metric, value, target, MetricUnit(rawValue: unit))
        return "\(from) to \(ScalingText.replicas(to)): \(reading)"
            + (limit.map { "; needs \(desired), limited by \($0)" } ?? "")
    }

    /// The numbers, as attributes of an event and fields of a log entry.
    package var attributes: [String: String] {
        var attributes: [String: String] = [
            "autoscale.metric": metric, "autoscale.unit": unit, "autoscale.value": ScalingText.number(value),
            "autoscale.target": ScalingText.number(target), "autoscale.desired": String(desired),
        ]
        attributes["autoscale.limit"] = limit
        return attributes
    }
}

extension Service {
    /// The decision that made this version of the service from `old`; nil after any other change.
    package func scalingDecision(since old: Service) -> ScalingDecision? {
        scalingDecisions == old.scalingDecisions ? nil : scalingDecisions?.last
    }
}
