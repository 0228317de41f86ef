import APITypes
import HostSystem
import SwarmClient
import SwarmCore
import SwarmModel

/// `swarmctl tunnel …`. A tunnel is a service with one task, which runs `Compose/tunnel/tunnel.sh`, and a secret.
package enum TunnelVerbs {
    static let command = Command(
        "tunnel", "Manage outside machines on the swarm's networks",
        children: [TunnelAdd.command, list, remove, TunnelUpdate.command])

    private static let list = Command(
        "ls", "List the tunnels with their last handshakes",
        flags: [ListFlags.format, Flag("quiet", short: "q", .bool, "Only display names")]
    ) { invocation in
        let client: EngineClient = invocation.client
        let isQuiet: Bool = invocation.isOn("quiet")
        let networks: [NetworkSummary] = try await client.networks()
        var pending: [Task<[String: JSONValue], Never>] = []
        for service in try await tunnels(client) {
            let task: RunningTask? = isQuiet ? nil : try await ServiceTasks(service.id).all(client).first
            pending.append(Task { await row(service, task, networks, client) })
        }
        var rows: [[String: JSONValue]] = []
        for next in pending { rows.append(await next.value) }
        let columns: [Column] = [
            Column("Name", "NAME"), Column("Networks", "NETWORKS"), Column("Port", "PORT"), Column("Node", "NODE"),
            Column("LastHandshake", "LAST HANDSHAKE"),
        ]
        let listing: Listing = Listing(columns: columns, shown: columns.map(\.key), quietKey: "Name", rows: rows)
        invocation.console.write(try listing.render(format: invocation.flag("format"), quiet: isQuiet))
    }.aliased("list")

    private static let remove = Command(
        "rm", "Cut machines off, and remove their tunnels", usage: "NAME [NAME...]", arguments: .atLeast(1)
    ) { invocation in
        let client: EngineClient = invocation.client
        try await requireAdmin(client)
        try await forEachArgument(invocation) { name in
            try await TunnelRemoval(name: name, client: client).run()
            return name
        }
    }.aliased("remove")

    /// The leader decides. This spares others a build.
    static func requireAdmin(_ client: EngineClient) async throws {
        let caller: JSONValue = try await client.json("/swarmd/whoami")
        let stacks: [JSONValue] = caller["Stacks"]?.elements ?? []
        guard caller["Role"]?.text == Role.admin.rawValue, stacks.isEmpty else {
            throw CommandFailure("only an admin without a stack limit may add, update or remove a tunnel")
        }
    }

    static func secret(of name: String, _ client: EngineClient) async throws -> Secret? {
        try await client.secrets(filters: [(key: "label", value: TunnelPlan.label)])
            .first { $0.spec.name == TunnelPlan.secretName(name) }
    }

    static func port(of service: Service) -> UInt32? { service.endpoint.ports?.first?.publishedPort }

    /// Words for the answer to `tunnel handshake`. A task knows nothing of its predecessors, so none says "never".
    package static func handshake(_ answer: String?) -> String {
        if answer == "none" { return "none with this task" }
        guard let seconds = Int32(answer ?? "") else { return "unknown" }
        return Age.text(.seconds(Int64(max(0, seconds)))) + " ago"
    }

    static func tunnels(_ client: EngineClient) async throws -> [Service] {
        try await client.services(filters: [(key: "label", value: TunnelPlan.label)])
            .sorted { NaturalOrder.precedes($0.spec.name, $1.spec.name) }
    }

    private static func row(
        _ service: Service, _ task: RunningTask?, _ networks: [NetworkSummary], _ client: EngineClient
    ) async -> [String: JSONValue] {
        let joined: [String] = (service.spec.taskTemplate.networks ?? []).compactMap(\.target)
        let names: [String] = networks.filter { joined.contains($0.id) }.map(\.name).sorted()
        var texts: [String: String] = ["Name": service.spec.name, "Networks": names.joined(separator: ",")]
        texts["Port"] = port(of: service).map { "\($0)/udp" } ?? ""
        texts["Node"] = task?.hostname ?? ""
        texts["LastHandshake"] = handshake(await ask("handshake", in: task?.containerID, client))
        return texts.mapValues(JSONValue.string)
    }

    /// What the task's script prints for `verb`. Nil if the caller may not ask, or the node does not answer.
    static func ask(_ verb: String, in container: String?, _ client: EngineClient) async -> String? {
        guard let container else { return nil }
        return await Deadline.value(within: .seconds(5)) { () async -> String in
            (try? await output(of: ["tunnel", verb], in: container, client)) ?? ""
        }.flatMap { $0.isEmpty ? nil : $0 }
    }

    private static func output(of words: [String], in container: String, _ client: EngineClient) async throws -> String
    {
        var body: ExecBody = ExecBody()
        body.Cmd = words
        body.AttachStdout = true
        let id: String = try await client.create("/containers/\(container)/exec", body: body).id
        let start: ExecStartBody = ExecStartBody(detach: false, tty: false, consoleSize: nil)
        let bytes: [UInt8] = try await ExecConnection.start("/exec/\(id)/start", of: client, body: start) { stream in
            var stream: RawStream = stream
            var received: [UInt8] = stream.first
            while received.count < 4096, let more = try await stream.next() { received += more }
            return received
        }
        var splitter: FrameSplitter = FrameSplitter()
        let text: [UInt8] = splitter.frames(adding: bytes).filter { $0.stream == .stdout }.flatMap(\.bytes)
        return String(decoding: text.prefix { $0 != 0x0a }, as: UTF8.self)
    }
}
