package import SwarmCore

/// How much of a container's log stays on the node.
package struct LogRetention: Sendable, Equatable {
    /// The size at which a file is rotated.
    package let bytesMax: Int
    /// The number of files, the current one included.
    package let filesMax: Int
    package let compresses: Bool

    package init(bytesMax: Int, filesMax: Int, compresses: Bool = false) {
        self.filesMax = min(max(filesMax, 1), 10_000)
        // A rotation renames every file. Thousands of tiny files would stall the output of all containers.
        self.bytesMax = max(bytesMax, min(self.filesMax * 100, 64 * 1024))
        self.compresses = compresses
    }

    package static func standard(for driver: LogDriver) -> LogRetention {
        driver == .jsonFile
            ? LogRetention(bytesMax: 10 << 20, filesMax: 2)
            : LogRetention(bytesMax: 20 << 20, filesMax: 5, compresses: true)
    }

    /// Reads `max-size`, `max-file` and `compress`, or their `cache-` forms for a driver with a collector.
    package init(driver: LogDriver, options: [String: String]) throws(SwarmError) {
        let (values, standard) = (LogOptionValues(values: options), Self.standard(for: driver))
        let prefix = driver.hasCollector ? "cache-" : ""
        let bytes = try values.size(prefix + "max-size") ?? standard.bytesMax
        guard bytes > 0 else { throw SwarmError(.invalidArgument, prefix + "max-size must be a positive number") }
        let files = values.text(prefix + "max-file").map { Int($0) ?? 0 } ?? standard.filesMax
        guard files > 0 else { throw SwarmError(.invalidArgument, prefix + "max-file cannot be less than 1") }
        let compresses = try values.flag(prefix + "compress") ?? standard.compresses
        self.init(bytesMax: bytes, filesMax: files, compresses: compresses)
    }
}
