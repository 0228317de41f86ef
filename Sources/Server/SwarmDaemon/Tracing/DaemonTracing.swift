import Logging
import Monitoring
import SwarmCore
import SwarmNode

/// The daemon's tracer and its exporter.
struct DaemonTracing: Sendable {
    /// How long the daemon's shutdown waits for the last spans.
    private static let flushTimeout: Duration = .seconds(1)

    let tracer: OTLPTracer
    private let exporter: SpanExporter

    /// Starts the exporter. Returns nil if tracing is off.
    static func start(_ configuration: DaemonConfiguration, logger: Logger) throws(SwarmError) -> DaemonTracing? {
        let settings = configuration.traces
        for warning in settings.warnings {
            logger.warning("invalid OpenTelemetry variable", metadata: ["error": "\(warning)"])
        }
        guard let url = settings.url else { return nil }
        let resource = [
            "service.name": "swarmd", "service.version": configuration.version.text,
            "host.name": MachineFacts.read(configuration).hostname,
        ]
        let exporter = try SpanExporter(settings, url: url, resource: resource, logger: logger)
        // Not one of the background jobs, which are cancelled before their last spans are sent.
        Task.detached { await exporter.run() }
        logger.info("exporting traces", metadata: ["collector": "\(url.origin)"])
        return DaemonTracing(tracer: OTLPTracer(sampler: settings.sampler) { exporter.add($0) }, exporter: exporter)
    }

    func finish() async { await exporter.finish(within: Self.flushTimeout) }
}
