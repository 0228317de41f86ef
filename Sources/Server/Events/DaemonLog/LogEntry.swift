/// One line of the daemon's log, before it is formatted.
package struct LogEntry: Sendable, Equatable {
    package enum Level: String, Sendable, CaseIterable {
        case trace, debug, info, notice, warning, error, critical

        /// The severity in syslog's numbering, which journald also uses.
        var syslogPriority: Int {
            switch self {
            case .trace, .debug: 7
            case .info: 6
            case .notice: 5
            case .warning: 4
            case .error: 3
            case .critical: 2
            }
        }
    }

    /// The field that holds the stable name of a cluster event, such as `task.failed`.
    package static let eventKey = "event"

    package var level: Level
    package var message: String
    package var fields: [String: String]

    package init(_ level: Level, _ message: String, fields: [String: String] = [:]) {
        (self.level, self.message, self.fields) = (level, message, fields)
    }

    package init(_ level: Level, event: String, _ message: String, _ fields: [String: String] = [:]) {
        self.init(level, message, fields: fields)
        self.fields[Self.eventKey] = event
    }

    package var event: String? { fields[Self.eventKey] }
}
