import Reports
import SwarmClient
import SwarmCore

/// What the commands that enter a swarm say and ask about a public address.
enum AddressQuestion {
    /// After the node has entered a swarm.
    static func warn(about node: EngineClient, _ console: Console) async {
        if let note = await dataPath(of: node)?.note { console.complain("Warning: " + note.line) }
    }

    /// At a terminal, and unless a flag names an address: the private address that the user prefers to the server's
    /// public one. `managers` are the addresses that it joins at, and nil if it starts the swarm.
    static func ask(about server: Server, joining managers: [String]?, _ invocation: Invocation) async throws -> String?
    {
        let console: Console = invocation.console
        guard console.isInputTerminal, console.isTerminal,
            !invocation.flags.isAnySet(["advertise-addr", "data-path-addr"]),
            let own = await dataPath(of: server.client), !own.privateLinks.isEmpty
        else { return nil }
        let links: String = own.privateLinks.map(\.description).joined(separator: " and ")
        let facts: String =
            "has the public address \(own.link) and the private \(links). With the public one, overlay networks "
            + "would cross the public link in clear text."
        if let managers {
            // A node takes the address from which it reaches a manager.
            let hosts: [IPv4Address] = managers.compactMap { IPv4Address(String($0.prefix { $0 != ":" })) }
            guard hosts.contains(where: DataPath.isPublic), let swarm = await dataPath(of: invocation.client) else {
                return nil
            }
            // Overlays work only if all nodes use the same network.
            if swarm.isPublic {
                guard swarm.note != nil else { return nil }
                server.report(facts)
                let question: String = "The swarm already uses public addresses. Join with \(own.link.address)?"
                guard !Confirmation.ask(question, console) else { return nil }
                throw CommandFailure(
                    "it has not joined. Start a swarm on the private network with `--new-swarm --advertise-addr "
                        + "\(own.privateLinks[0].address)`, or " + DataPath.encryptionRemedy + ".")
            }
        }
        server.report(facts)
        return own.privateLinks.first { Confirmation.ask("Use the private address \($0)?", console) }?.address
            .description
    }

    private static func dataPath(of node: EngineClient) async -> DataPath? {
        try? await node.get("/swarmd/data-path", as: DataPath.self)
    }
}
