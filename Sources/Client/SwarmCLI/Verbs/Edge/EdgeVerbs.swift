import APITypes
import SwarmClient
import SwarmCore
import SwarmModel

/// `swarmctl edge …`.
enum EdgeVerbs {
    static let path: String = "/swarmd/edge"
    static let certificatesPath: String = "/swarmd/edge-certificates"

    static let command = Command(
        "edge", "Manage the HTTPS edge",
        children: [
            Command(
                "certificate", "Manage the edge's certificates", children: [add, importFile, order, renew, remove]),
            disable, EdgeEnable.command, list, update,
        ])

    private static let disable = Command("disable", "Stop the edge; its certificates and network stay") { invocation in
        guard try await report(invocation.client).isEnabled else {
            return invocation.console.complain("The edge is not enabled.")
        }
        try await invocation.client.removeService(EdgeService.name)
        invocation.console.print(EdgeService.name)
    }

    private static let update = Command(
        "update", "Update the edge to a newer image, and keep its settings", flags: ImageUpdate.flags
    ) { invocation in
        guard try await report(invocation.client).isEnabled else {
            throw CommandFailure("the edge is not enabled: run `swarmctl edge enable`")
        }
        let service: Service = try await invocation.client.service(EdgeService.name)
        let change: ImageUpdate = try ImageUpdate(of: service, invocation)
        try await change.apply(try await change.lookUp(), to: service.spec)
    }

    private static let list = Command(
        "ls", "List the hosts with their owners, certificates and errors",
        flags: [ListFlags.format, Flag("quiet", short: "q", .bool, "Only display host names")]
    ) { invocation in
        let report: EdgeReport = try await report(invocation.client)
        if !report.isEnabled { invocation.console.complain("The edge is not enabled: run `swarmctl edge enable`.") }
        let columns: [Column] = [
            Column("Host", "HOST"), Column("Owner", "OWNER"), Column("Services", "SERVICES"),
            Column("Certificate", "CERTIFICATE"), Column("Expires", "EXPIRES"), Column("Error", "ERROR"),
            Column("Issuer", "ISSUER"), Column("NextOrder", "NEXT ORDER"),
        ]
        func text(_ time: Timestamp?) -> String { time.map { $0.description.prefix(19) + "Z" } ?? "" }
        let rows: [[String: JSONValue]] = report.hosts.map { host in
            [
                "Host": host.name, "Owner": host.stacks.joined(separator: ","),
                "Services": host.services.joined(separator: ","), "Certificate": host.certificate,
                "Expires": text(host.expiresAt), "Error": host.error ?? "", "Issuer": host.issuer ?? "",
                "NextOrder": text(host.nextOrderAt),
            ].mapValues(JSONValue.string)
        }
        let listing: Listing = Listing(
            columns: columns, shown: columns.dropLast(2).map(\.key), quietKey: "Host", rows: rows)
        invocation.console.write(try listing.render(format: invocation.flag("format"), quiet: invocation.isOn("quiet")))
    }.aliased("list")

    private static let add = Command(
        "add", "Serve your own certificate for its host names", usage: "CERTIFICATE-FILE KEY-FILE",
        arguments: .exactly(2)
    ) { invocation in
        let files: [String] = try invocation.arguments.map { try TextFile.text($0).text }
        let body: EdgeCertificateUpload = EdgeCertificateUpload(certificate: files[0], key: files[1])
        try show(await invocation.client.post(certificatesPath, body: body), invocation)
    }

    private static let importFile = Command(
        "import", "Import and from then on renew the certificates of Traefik's acme.json", usage: "FILE",
        arguments: .exactly(1)
    ) { invocation in
        let body: EdgeImportRequest = EdgeImportRequest(file: try TextFile.text(invocation.arguments[0]).text)
        guard body.file != "" else { throw CommandFailure("\(invocation.arguments[0]) is empty") }
        try show(await invocation.client.post(certificatesPath + "/import", body: body), invocation)
    }

    private static let order = verb("order", "Keep a certificate for a wildcard, or for a host without labels", .post)
    private static let renew = verb("renew", "Order a host's certificate again now, in the background", .post)
    private static let remove = verb("rm", "Remove an added certificate, or stop keeping an ordered one", .delete)
        .aliased("remove")

    private static func verb(_ name: String, _ summary: String, _ method: HTTPVerb) -> Command {
        Command(name, summary, usage: "HOST [HOST...]", arguments: .atLeast(1)) { invocation in
            try await forEachArgument(invocation) { host in
                guard !host.contains("/") else {
                    throw CommandFailure("\(host) is not a host name: give it without a URL")
                }
                _ = try await invocation.client.bytes(
                    method, "\(certificatesPath)/\(host)" + (method == .post ? "/" + name : ""))
                return host
            }
        }
    }

    static func report(_ client: EngineClient) async throws -> EdgeReport {
        try await client.get(path)
    }

    /// Prints an ``EdgeChange``.
    static func show(_ response: [UInt8], _ invocation: Invocation) throws {
        let change: JSONValue = try JSONValue(parsing: response)
        for warning in (change["Warnings"]?.elements ?? []).compactMap(\.text) {
            invocation.console.complain("Warning: " + warning)
        }
        for host in (change["Hosts"]?.elements ?? []).compactMap(\.text) { invocation.console.print(host) }
    }
}
