import HostSystem
import Reports
import SwarmClient
import SwarmCore

/// `swarmctl doctor`.
enum Doctor {
    /// A daemon that takes longer counts as not running.
    private static let timeout: Duration = .seconds(30)

    static let command = Command(
        "doctor", "Check this node, or the whole swarm, and print a remedy for each problem",
        flags: [
            Flag("cis", .bool, "Check the swarm and its services against the CIS Docker Benchmark; needs a manager"),
            Flag("cluster", .bool, "Check all nodes and the paths between them; needs a manager"),
            Inspection.formatFlag,
            Flag(
                "wait", .positiveDuration, "With --cluster, report only differences that last this long",
                default: "10s"),
        ]
    ) { invocation in
        if invocation.isOn("cis") {
            let report = try await cisReport(invocation)
            var shown = report
            for (index, finding) in report.findings.enumerated() {
                shown.findings[index].message = finding.message.printable
            }
            return try show(report, text: shown.text, hasProblems: report.hasProblems, invocation)
        }
        let report = invocation.isOn("cluster") ? try await clusterReport(invocation) : try await report(invocation)
        var shown = report
        for (index, finding) in report.findings.enumerated() {
            shown.findings[index].message = finding.message.printable
        }
        try show(report, text: shown.text, hasProblems: !report.problems.isEmpty, invocation)
    }

    private static func show(
        _ report: some Encodable, text: String, hasProblems: Bool, _ invocation: Invocation
    ) throws {
        switch invocation.flag("format")?.trimmed ?? "" {
        case "": invocation.console.write(text)
        case "json": invocation.console.print(try JSONValue(encoding: report).compact)
        case let format: invocation.console.print(try OutputTemplate(format).render(try JSONValue(encoding: report)))
        }
        if hasProblems { throw CommandFailure("") }
    }

    private static func cisReport(_ invocation: Invocation) async throws -> CISReport {
        guard !invocation.isOn("cluster"), invocation.flag("wait") == nil else {
            throw CommandFailure("--cis cannot be combined with --cluster or --wait")
        }
        let client = invocation.client
        return try await client.get("/swarmd/doctor/cis")
    }

    private static func clusterReport(_ invocation: Invocation) async throws -> DoctorReport {
        let client = invocation.client
        var query = Query()
        if let wait = invocation.flag("wait") { query.append("wait", wait) }
        return try await client.get("/swarmd/doctor/cluster", query)
    }

    private static func report(_ invocation: Invocation) async throws -> DoctorReport {
        guard invocation.flag("wait") == nil else { throw CommandFailure("--wait can only be used with --cluster") }
        let client = invocation.client
        var failure = "swarmd did not answer at \(client.host) within \(timeout.components.seconds) s"
        do {
            return try await Deadline.run(within: timeout, "swarmd") { () throws(SwarmError) in
                try await client.get("/swarmd/doctor")
            }
        } catch {
            guard error.isUnreachable || error.code == .deadlineExceeded else { throw error }
            if error.isUnreachable { failure = "swarmd is not running at \(client.host)" }
        }
        guard case .unix = client.host.transport else {
            throw CommandFailure(failure + ": run `swarmctl doctor` on that machine")
        }
        return localReport(failure, invocation.environment)
    }

    /// Checks this machine with the settings that a daemon would start with.
    private static func localReport(_ failure: String, _ environment: [String: String]) -> DoctorReport {
        let settings = HostInspector.daemonSettings().merging(environment) { _, override in override }
        var daemon = DaemonState()
        daemon.connectionError = failure
        daemon.startsContainerd = settings["SWARMD_CONTAINERD", default: ""].isEmpty
        daemon.gossipPort = settings["SWARMD_GOSSIP_PORT"].flatMap { UInt16($0) } ?? daemon.gossipPort
        let host = HostInspector.inspect(
            dataDirectory: settings["SWARMD_DATA_DIR"] ?? "/var/lib/swarmd",
            runDirectory: settings["SWARMD_RUN_DIR"] ?? "/run/swarmd", ports: Set(daemon.swarmPorts))
        return DoctorReport(host, daemon)
    }
}
