import APITypes
import SwarmClient
import SwarmCore

/// A grant on the command line: a name with `--role` and `--stack`.
extension RoleGrant {
    static func flags(roles: [String]) -> [Flag] {
        [
            Flag("role", .string, "Role to give: \(roles.joined(separator: ", "))").offering(.words(roles)),
            Flag("stack", .list(), "Limit the role to this stack; can be repeated").offering(.names(.stack)),
        ]
    }

    init(_ invocation: Invocation) throws(CommandFailure) {
        guard let role = invocation.flag("role") else {
            throw CommandFailure("--role is required: viewer, deployer, operator, admin or alerter")
        }
        self.init(name: invocation.arguments[0], role: role, invocation)
    }

    /// Takes only the stacks from the command line.
    init(name: String, role: String, _ invocation: Invocation) {
        // Empty names are kept for the daemon to refuse: `--stack "$UNSET"` must not mean the whole swarm.
        let named = invocation.list("stack").flatMap { $0.split(separator: ",", omittingEmptySubsequences: false) }
        self.init(name: name, role: role, stacks: named.isEmpty ? nil : named.map(String.init))
    }

    @discardableResult
    func post(to path: String, _ client: EngineClient) async throws -> [UInt8] {
        try await client.post(path, body: self)
    }

    /// The `Stacks` of a response, for a table.
    static func stacks(of object: JSONValue) -> String {
        object["Stacks"]?.elements.compactMap(\.text).joined(separator: ",") ?? "*"
    }
}
