package import SwarmCore

/// The fields that accompany every line of one container to its collector.
///
/// It is stored beside the buffered lines, which may outlive the container. The names are keys on disk.
package struct LogEnvelope: Codable, Sendable, Equatable {
    package var driver: String
    package var options: [String: String]
    var containerID: String
    var name: String
    var imageID: String
    var imageName: String
    /// Empty unless the driver sends it: a command line may hold secrets.
    var command: String
    var createdAt: Timestamp
    var hostname: String
    var tag: String
    var attributes: [String: String]
    /// Nil unless the driver sends it.
    var task: TaskOrigin?

    package init(driver: LogDriver, options: [String: String], origin: LogOrigin) throws(SwarmError) {
        (self.driver, self.options) = (driver.rawValue, options)
        (containerID, name, createdAt, hostname) = (origin.containerID, origin.name, origin.createdAt, origin.hostname)
        (imageID, imageName) = (origin.imageID, origin.imageName)
        command = driver == .gelf ? origin.arguments.joined(separator: " ") : ""
        tag = try origin.tag(options) ?? String(origin.containerID.prefix(12))
        attributes = try origin.attributes(options)
        task = TaskOrigin.isSent(with: options) ? origin.task : nil
    }

    /// What follows the time in the syslog format `swarm`.
    var swarmFields: String {
        let names = [(hostname, 255), (tag, 48)].map { $0.isEmpty ? "-" : TaskOrigin.escaped($0, bytesMax: $1) }
        return " \(names[0]) \(names[1]) - - \(task?.structuredData ?? "-") "
    }

    /// Roughly the bytes that the envelope adds to a message.
    package var overheadBytes: Int {
        attributes.reduce(512 + command.utf8.count + 2 * tag.utf8.count) {
            $0 + $1.key.utf8.count + $1.value.utf8.count
        }
    }

    /// An identifier of `digits` hexadecimal digits, unique for each record of each container.
    func identifier(at time: Int64, digits: Int) -> String {
        String((Identifier.hexadecimal(UInt64(bitPattern: time)) + containerID).prefix(digits))
    }
}
