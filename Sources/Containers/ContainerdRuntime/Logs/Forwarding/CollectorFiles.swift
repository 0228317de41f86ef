import LogDrivers
package import SwarmCore
package import SwarmModel

/// The TLS files that a log driver's options name.
package enum CollectorFiles {
    /// Throws if this node cannot use them. Other mistakes in the options are left to `LogOptionCheck`.
    package static func check(_ config: Driver) throws(SwarmError) {
        guard let driver = LogDriver(name: config.name ?? ""),
            let collector = try? Collector(driver: driver, options: config.options ?? [:]),
            case .tls = collector.addresses.first
        else { return }
        _ = try StreamConnection.tlsContext(collector.tls)
    }
}
