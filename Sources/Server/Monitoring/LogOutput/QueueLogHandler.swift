package import Events
package import Logging
import SwarmCore

/// Passes swift-log's events to a ``LogQueue``.
package struct QueueLogHandler: LogHandler {
    package var logLevel = Logger.Level.info
    package var metadata: Logger.Metadata = [:]
    package var metadataProvider: Logger.MetadataProvider?
    private let queue: LogQueue

    package init(_ queue: LogQueue) { self.queue = queue }

    package subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    package func log(event: LogEvent) {
        let all = metadata.merging(metadataProvider?.get() ?? [:]) { $1 }.merging(event.metadata ?? [:]) { $1 }
        var fields = all.mapValues(\.description)
        if let error = event.error { fields["error"] = "\(error)" }
        let level = LogEntry.Level(rawValue: event.level.rawValue) ?? .error
        queue.add(LogEntry(level, event.message.description, fields: fields), from: "\(event.file):\(event.line)")
    }
}

extension Logger {
    package func log(_ entry: LogEntry) {
        log(
            level: Level(rawValue: entry.level.rawValue) ?? .error, "\(entry.message)",
            metadata: entry.fields.mapValues { .string($0) })
    }
}
