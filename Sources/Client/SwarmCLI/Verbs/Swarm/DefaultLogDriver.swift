import LogDrivers
import SwarmClient
package import SwarmCore
package import SwarmModel

/// `swarm update --log-driver`.
package enum DefaultLogDriver {
    static let flag: Flag = Flag(
        "log-driver", .string,
        "Default log driver of new tasks: DRIVER[,OPTION=VALUE...], central for the logs template, or \"\" to clear it")

    static let notice: String = """
        Running tasks keep their log driver, and so do services with their own driver or log options.
        To move a service's tasks now: swarmctl service update --force SERVICE
        """

    /// The options of `syslog` for the store of the `logs` template.
    private static let central: [String: String] = [
        "syslog-address": "tcp://127.0.0.1:5514", "syslog-format": "swarm",
    ]

    /// Nil for the empty text. It is checked here too, because Docker Engine would store any driver.
    package static func parse(_ text: String) throws(SwarmError) -> Driver? {
        guard !text.isEmpty else { return nil }
        let fields: [String] = try CommaFields.parse(text)
        var (name, options): (String, [String: String]) = (fields.first ?? "", [:])
        if name == "central" { (name, options) = (LogDriver.syslog.rawValue, central) }
        guard name == "none" || LogDriver(rawValue: name) != nil else {
            let known: String = LogDriver.allCases.map(\.rawValue).joined(separator: ", ")
            throw SwarmError(.invalidArgument, "unknown log driver '\(name)': use central, \(known) or none")
        }
        for field in fields.dropFirst() {
            guard case (let key, let value?) = field.keyAndValue else {
                throw SwarmError(.invalidArgument, "invalid log option '\(field)': write OPTION=VALUE")
            }
            options[key] = value
        }
        try LogOptionCheck.checkDefault(driver: name, options: options)
        return Driver(name: name, options: options.isEmpty ? nil : options)
    }

    /// A service's own options replace the swarm's whole default, so its logs would no longer reach the collector.
    static func check(_ spec: ServiceSpec, _ invocation: Invocation) async throws {
        guard invocation.flags.isSet("log-opt"), let own = spec.taskTemplate.logDriver, own.name == nil,
            let name = try await invocation.client.info().swarm?.cluster?.spec?.taskDefaults?.logDriver?.name
        else { return }
        throw CommandFailure("--log-opt would replace the swarm's default driver \(name): give --log-driver too")
    }

    /// Nil without the flag.
    static func asked(_ invocation: Invocation) async throws -> TaskDefaults? {
        guard invocation.flags.isSet(flag.name) else { return nil }
        let driver: Driver? = try parse(invocation.flags.text(flag.name) ?? "")
        if TaskOrigin.isSent(with: driver?.options), try await !invocation.client.isSwarmd() {
            throw CommandFailure(
                "this daemon cannot send central logs, and would fail every new task: connect to swarmd")
        }
        return TaskDefaults(logDriver: driver)
    }
}
