package import SwarmCore

/// The checks of `--log-driver` and `--log-opt` that need nothing but their values.
package enum LogOptionCheck {
    /// Throws for the mistakes for which Docker refuses to create a container.
    package static func check(driver name: String, options: [String: String]) throws(SwarmError) -> LogDriver {
        guard let driver = LogDriver(name: name) else {
            throw SwarmError(.invalidArgument, "logger: no log driver named '\(name)' is registered")
        }
        if let unknown = Set(options.keys).subtracting(driver.optionNames).min() {
            throw SwarmError(.invalidArgument, "unknown log opt '\(unknown)' for \(driver.rawValue) log driver")
        }
        let values = LogOptionValues(values: options)
        let mode = values.text("mode") ?? "blocking"
        guard mode == "blocking" || mode == "non-blocking" else {
            throw SwarmError(.invalidArgument, "logger: logging mode not supported: \(mode)")
        }
        guard try values.size("max-buffer-size") == nil || mode == "non-blocking" else {
            throw SwarmError(
                .invalidArgument, "logger: max-buffer-size option is only supported with 'mode=non-blocking'")
        }
        _ = try values.flag("cache-disabled")
        _ = try Collector(driver: driver, options: options)
        return driver
    }

    /// Whether `logs` may read the node's copy. `cache-disabled` forbids it for drivers with a collector.
    package static func allowsReading(driver: String, options: [String: String]) -> Bool {
        guard LogDriver(name: driver)?.hasCollector == true else { return true }
        return (try? LogOptionValues(values: options).flag("cache-disabled")) != true
    }
}
