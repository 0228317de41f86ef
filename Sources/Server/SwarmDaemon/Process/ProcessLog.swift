import Events
import FoundationEssentials
import Glibc
package import Logging
import Monitoring
import Synchronization

/// The process's log on standard error.
package enum ProcessLog {
    /// A blocked standard error must not keep the daemon from exiting.
    private static let flushTimeout: Duration = .seconds(1)
    private static let queue = Mutex<LogQueue?>(nil)

    /// Installs the log handler and returns the daemon's logger. Call it once.
    package static func start(_ configuration: DaemonConfiguration) -> Logger {
        let output = LogDescriptor(STDERR_FILENO)
        let isJournal = output.isJournal(stream: ProcessInfo.processInfo.environment["JOURNAL_STREAM"])
        let queue = LogQueue(
            encoder: LogEncoder(configuration.logFormat, hasPriorityPrefix: isJournal), now: { SystemClock.now() },
            timestamp: { SystemClock.timestamp() }, write: { output.write($0) })
        Self.queue.withLock { $0 = queue }
        LoggingSystem.bootstrap { _ in QueueLogHandler(queue) }
        var logger = Logger(label: "swarmd")
        logger.logLevel = configuration.logLevel
        return logger
    }

    static func flush() { queue.withLock { $0 }?.flush(timeout: flushTimeout) }
}
