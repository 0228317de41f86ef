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

    /// Throws for a swarm's default driver with which some task could not start. It reads no TLS files.
    package static func checkDefault(driver name: String, options: [String: String]) throws(SwarmError) {
        do throws(SwarmError) {
            guard name != "none" else {
                if options.isEmpty { return }
                throw SwarmError(.invalidArgument, "the driver none has no options")
            }
            _ = try LogRetention(driver: try check(driver: name, options: options), options: options)
            var origin: LogOrigin = LogOrigin(hostname: "node")
            (origin.containerID, origin.name) = (String(repeating: "0", count: 64), "service.1.task")
            (origin.imageID, origin.imageName) = ("sha256:" + origin.containerID, "image:latest")
            _ = try origin.details(options)
        } catch { throw SwarmError(.invalidArgument, "invalid default log driver: \(error.message)") }
    }

    /// Whether `logs` may read the node's copy. `cache-disabled` forbids it for drivers with a collector.
    package static func allowsReading(driver: String, options: [String: String]) -> Bool {
        guard LogDriver(name: driver)?.hasCollector == true else { return true }
        return (try? LogOptionValues(values: options).flag("cache-disabled")) != true
    }
}
