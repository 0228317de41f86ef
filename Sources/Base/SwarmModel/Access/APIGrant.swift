package import SwarmCore

/// The rights that a service's tasks have through their API socket. Records of containers store it.
package struct APIGrant: Sendable, Hashable, Codable {
    package var service: String
    package var role: Role
    /// Sorted; nil if the role covers the whole swarm.
    package var stacks: [String]?

    package init(service: String, role: Role, stacks: [String]? = nil) {
        (self.service, self.role, self.stacks) = (service, role, stacks?.sorted())
    }

    /// Returns nil for a service without `api.*` options.
    ///
    /// Other options count as absent when their value is invalid. Here that would give the task more rights, so it
    /// throws.
    package init?(service: String, _ options: ServiceOptions) throws(SwarmError) {
        let rows = [ServiceOptionTable.shared.apiRole.row, ServiceOptionTable.shared.apiStacks.row]
        let labels = options.labels ?? [:]
        guard rows.contains(where: { labels[$0.label] != nil }) else { return nil }
        guard let role = options.apiRole, labels[rows[1].label] == nil || !options.apiStacks.isEmpty else {
            throw SwarmError(
                .invalidArgument, "the labels \(rows[0].label) and \(rows[1].label) give no valid role: correct them")
        }
        self.init(service: service, role: role, stacks: options.apiStacks.isEmpty ? nil : options.apiStacks)
    }

    /// Whether a bind's source is Docker's socket. A task with a grant always gets its own socket for such a bind.
    package static func isDockerSocket(_ source: String) -> Bool {
        source.hasPrefix("/")
            && ["/var/run/docker.sock", "/run/docker.sock"].contains(ContainerPath.normalized(source))
    }
}

extension OptionType where Value == [String] {
    static var stackNames: Self {
        let list: Self = .list("stack names", maximum: 64)
        return OptionType(
            syntax: list.syntax, format: list.format,
            convert: { text in
                guard let names = try list.convert(text) else { return nil }
                for name in names { try NameRule.checkFile(name) }
                return Set(names).sorted()
            })
    }
}
