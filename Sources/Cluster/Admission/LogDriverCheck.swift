import LogDrivers
package import SwarmCore
package import SwarmModel

/// What a swarm checks of a log driver before any task uses it.
package enum LogDriverCheck {
    /// Refuses a default with which tasks could not start. One that is stored already blocks no other change.
    package static func checkDefault(of spec: ClusterSpec, replacing old: ClusterSpec?) throws(SwarmError) {
        guard let driver = spec.taskDefaults?.logDriver, driver != old?.taskDefaults?.logDriver else { return }
        try LogOptionCheck.checkDefault(driver: driver.name ?? "", options: driver.options ?? [:])
    }

    /// The port on the nodes' loopback to which the default driver sends. Whoever publishes it gets all stacks' lines.
    static func collectorPort(of spec: ClusterSpec?) -> UInt32? {
        guard let config = spec?.taskDefaults?.logDriver, let driver = LogDriver(name: config.name ?? "") else {
            return nil
        }
        switch (try? Collector(driver: driver, options: config.options ?? [:]))?.addresses.first {
        case .tcp(let host, let port), .udp(let host, let port):
            return host.hasPrefix("127.") || host == "localhost" || host == "::1" ? UInt32(clamping: port) : nil
        default: return nil
        }
    }

    /// It only warns: as in Docker, the swarm stores such a service, and the nodes reject its tasks.
    static func finding(about spec: ServiceSpec) -> ChangeFinding? {
        guard let logging = spec.taskTemplate.logDriver, let name = logging.name, !["", "none"].contains(name),
            let driver = LogDriver(name: name)
        else { return nil }
        do throws(SwarmError) {
            _ = try LogOptionCheck.check(driver: name, options: logging.options ?? [:])
            _ = try LogRetention(driver: driver, options: logging.options ?? [:])
            return nil
        } catch {
            let text: String = "service \(spec.name): its tasks cannot start with these log options: \(error.message)"
            return ChangeFinding(.warning, .logOptions, service: spec.name, text)
        }
    }

    /// As in Docker, options without a driver replace the whole default, which their author rarely means.
    package static func warnings(of service: ServiceSpec, in swarm: ClusterSpec?) -> [String] {
        guard TaskOrigin.isSent(with: swarm?.taskDefaults?.logDriver?.options),
            let own = service.taskTemplate.logDriver, (own.name ?? "").isEmpty
        else { return [] }
        return ["service \(service.name) sends no central logs, unless you remove its own log options"]
    }
}
