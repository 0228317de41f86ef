import SwarmCore

/// Where a task's lines come from, as its node was told by the managers. No container can choose these names.
///
/// The members' names are keys on disk.
package struct TaskOrigin: Codable, Sendable, Equatable {
    var stack: String?
    var service: String?
    var task: String?
    var node: String?

    /// A stack's name is a label's value, which could exceed what a collector accepts for a whole message.
    private static let valueBytesMax: Int = 1024

    package init(stack: String?, service: String?, task: String?, node: String?) {
        (self.stack, self.service, self.task, self.node) = (stack, service, task, node)
    }

    /// Whether these log options ask for the syslog format that carries the names.
    package static func isSent(with options: [String: String]?) -> Bool {
        options?["syslog-format"] == Collector.SyslogFormat.swarm.rawValue
    }

    /// An element of RFC 5424's structured data.
    var structuredData: String {
        let members: [(String, String?)] = [("stack", stack), ("service", service), ("task", task), ("node", node)]
        let parameters: [String] = members.compactMap { name, value in
            value.map { " \(name)=\"\(Self.escaped($0, bytesMax: Self.valueBytesMax))\"" }
        }
        return "[swarm" + parameters.joined() + "]"
    }

    /// Percent-encodes what could end a field. Collectors disagree about the RFC's own escapes with a backslash.
    static func escaped(_ text: String, bytesMax: Int) -> String {
        String(text.prefix(bytesMax).percentEncoded(keeping: "!#$&'()*+,-./:;<=>?@[^_`{|}~").prefix(bytesMax))
    }
}
