package import SwarmModel

/// How a container's health is found out, every value decided.
package struct HealthSettings: Sendable, Equatable {
    /// What runs in the container; empty if there are only probes.
    package var command: [String] = []
    /// They come before the command, and all must pass.
    package var probes: [ProbeCheck] = []
    package var interval: Duration
    package var timeout: Duration
    /// Failures this long after the start do not count until a check has succeeded once.
    package var startPeriod: Duration
    /// The interval during the start period.
    package var startInterval: Duration
    /// The user has chosen `startInterval`, so early checks keep to it.
    package var hasOwnStartInterval: Bool
    /// So many failures in a row make the container unhealthy.
    package var retries: Int
    /// Probes use the daemon's CPU, which no limit of the task covers.
    private static let shortestProbeInterval: Duration = .milliseconds(100)

    /// nil when there is no check: none was given, or `NONE`, or a kind that does not exist.
    package init?(_ configuration: HealthConfig?, probe: HealthProbe? = nil) {
        let configuration = configuration ?? HealthConfig()
        let words = Array((configuration.test ?? []).dropFirst())
        switch configuration.test?.first {
        case "CMD": command = words
        case "CMD-SHELL" where !words.isEmpty: command = ["/bin/sh", "-c", words.joined(separator: " ")]
        default: break
        }
        if let port = probe?.tcpPort { probes.append(.tcp(port: port)) }
        if let target = probe?.httpTarget { probes.append(.http(target)) }
        guard !command.isEmpty || !probes.isEmpty else { return nil }
        func length(_ nanoseconds: Int64?, or fallback: Duration) -> Duration {
            guard let nanoseconds, nanoseconds > 0 else { return fallback }
            return .nanoseconds(nanoseconds)
        }
        interval = length(configuration.interval, or: .seconds(30))
        timeout = length(configuration.timeout, or: .seconds(30))
        startPeriod = length(configuration.startPeriod, or: .zero)
        startInterval = length(configuration.startInterval, or: .seconds(5))
        hasOwnStartInterval = configuration.startInterval ?? 0 > 0
        retries = configuration.retries.flatMap { $0 > 0 ? $0 : nil } ?? 3
        guard command.isEmpty else { return }
        // Probes are cheap, so they run more often. A task that never passes still lives as long as with a command.
        interval = max(length(configuration.interval, or: .seconds(5)), Self.shortestProbeInterval)
        timeout = length(configuration.timeout, or: .seconds(5))
        startPeriod = length(configuration.startPeriod, or: length(configuration.interval, or: .seconds(80)))
        startInterval = max(length(configuration.startInterval, or: .milliseconds(500)), Self.shortestProbeInterval)
    }
}

extension HealthConfig {
    /// The task's check with what it leaves open taken from the image's; nil when neither has any.
    package static func merged(task: HealthConfig?, image: HealthConfig?) -> HealthConfig? {
        guard var merged = task, let image else { return task ?? image }
        func isOpen<Number: FixedWidthInteger>(_ value: Number?) -> Bool { value == nil || value == 0 }
        if merged.test?.isEmpty != false { merged.test = image.test }
        if isOpen(merged.interval) { merged.interval = image.interval }
        if isOpen(merged.timeout) { merged.timeout = image.timeout }
        if isOpen(merged.startPeriod) { merged.startPeriod = image.startPeriod }
        if isOpen(merged.startInterval) { merged.startInterval = image.startInterval }
        if isOpen(merged.retries) { merged.retries = image.retries }
        return merged
    }
}
