import SwarmCore
package import SwarmModel

/// The networks that every node has of its own: no object of the store stands for them.
package enum PredefinedNetwork {
    package static let names = ["bridge", "host", "none"]

    /// 64 hexadecimal digits, as local networks have: the name's own bytes, repeated, so that they stay the same.
    package static func identifier(of name: String) -> String {
        let digits = Hexadecimal.encode(name.utf8)
        return String(String(repeating: digits, count: 64 / digits.count + 1).prefix(64))
    }

    /// The name behind a name, an identifier or the beginning of one (12 digits, as lists show them).
    package static func name(_ argument: String) -> String? {
        names.first { name in
            name == argument || (argument.utf8.count >= 12 && identifier(of: name).hasPrefix(argument))
        }
    }

    /// The spec with these networks under their names, as admission knows them.
    package static func naming(in spec: ServiceSpec) -> ServiceSpec {
        func named(_ attachment: NetworkAttachmentConfig) -> NetworkAttachmentConfig {
            var attachment = attachment
            attachment.target = attachment.target.map { PredefinedNetwork.name($0) ?? $0 }
            return attachment
        }
        // Any change copies the whole spec.
        guard spec.networks != nil || spec.taskTemplate.networks != nil else { return spec }
        var result = spec
        result.networks = spec.networks?.map(named)
        result.taskTemplate.networks = spec.taskTemplate.networks?.map(named)
        return result
    }
}
