package import SwarmCore
package import SwarmModel

/// Literal text that a log line must contain.
package struct LogSearch: Sendable, Equatable {
    package static let bytesMax = 1024

    package let text: String
    /// Applies to ASCII letters only.
    package let ignoresCase: Bool

    package init(_ text: String, ignoresCase: Bool = false) throws(SwarmError) {
        guard (1...Self.bytesMax).contains(text.utf8.count), !text.utf8.contains(UInt8(ascii: "\n")) else {
            throw SwarmError(
                .invalidArgument, "invalid value for \"grep\": must be one line of 1 to \(Self.bytesMax) bytes")
        }
        (self.text, self.ignoresCase) = (text, ignoresCase)
    }
}

/// Describes a task's log on its node, so that it can be found without the task. The names are keys on disk.
package struct StoredLog: Sendable, Equatable, Codable {
    /// The key of `taskName` in the details of a removed task's lines.
    package static let nameDetail = "com.swarmd.task.name"

    package var container = ""
    package var task: ObjectID = ""
    /// `web.1`
    package var taskName = ""
    package var service: ObjectID = ""
    package var serviceName = ""
    /// The service's stack when the task was created.
    package var stack: String?
    package var node: ObjectID = ""
    package var createdAt = Timestamp.zero
    /// Nil while the container exists.
    package var removedAt: Timestamp?
    /// The size on disk after the container's removal.
    package var bytes = 0

    package init() {}
}

/// Selects the stored logs that match any of its fields.
package struct StoredLogFilter: Sendable, Equatable, Codable {
    /// Log lines show this much of a task's ID.
    private static let shortIDLength = 12

    package var services: Set<ObjectID> = []
    package var serviceName: String?
    package var stack: String?
    /// A whole or shortened ID.
    package var task: String?

    package init() {}

    package func includes(_ log: StoredLog) -> Bool {
        if let task, task.count >= Self.shortIDLength, log.task.hasPrefix(task) { return true }
        return services.contains(log.service) || log.serviceName == serviceName || stack != nil && log.stack == stack
    }
}
