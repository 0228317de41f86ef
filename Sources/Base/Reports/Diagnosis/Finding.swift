import SwarmCore

/// One result of `swarmctl doctor`.
package struct Finding: Sendable, Equatable, Codable {
    package enum Check: String, Sendable, Codable, CaseIterable {
        case daemon, kernel, modules, cgroups, runtime, descriptors, firewall, ports, routes, clock, disk
        // Of `swarmctl doctor --cluster`.
        case nodes, hosts, paths, mtu, store, assignments, dns, balancers, forwarding, policy
    }
    package enum Status: String, Sendable, Codable {
        case ok
        /// Worth knowing, but the node works.
        case note
        case problem
    }

    package var check: Check
    package var status: Status
    package var message: String
    /// Nil only for the status `ok`.
    package var remedy: String?
    /// The names of the nodes that a finding of the cluster check is about.
    package var nodes: [String]?
    /// The kind of thing whose expiry it reports.
    package var expiry: String?

    package static func ok(_ check: Check, _ message: String) -> Finding {
        Finding(check: check, status: .ok, message: message)
    }

    package static func note(_ check: Check, _ message: String, remedy: String) -> Finding {
        Finding(check: check, status: .note, message: message, remedy: remedy)
    }

    package static func problem(_ check: Check, _ message: String, remedy: String) -> Finding {
        Finding(check: check, status: .problem, message: message, remedy: remedy)
    }

    enum CodingKeys: String, CodingKey {
        case check = "Check"
        case status = "Status"
        case message = "Message"
        case remedy = "Remedy"
        case nodes = "Nodes"
        case expiry = "Expiry"
    }
}

/// The response of `GET /swarmd/doctor` and `GET /swarmd/doctor/cluster`.
package struct DoctorReport: Sendable, Equatable, Codable {
    package var hostname: String
    /// The size of the swarm, if all of it was checked.
    package var nodeCount: Int?
    package var findings: [Finding]

    package init(hostname: String, nodeCount: Int, findings: [Finding]) {
        (self.hostname, self.nodeCount, self.findings) = (hostname, nodeCount, findings)
    }

    /// Runs every check. Without a daemon, the checks that need one are left out.
    package init(_ host: HostFacts, _ daemon: DaemonState) {
        hostname = host.hostname
        let read =
            SystemChecks(host: host, daemon: daemon).findings + NetworkChecks(host: host, daemon: daemon).findings
        let tried = TrialChecks(host: host, daemon: daemon).findings
        // What was tried outweighs what was read.
        let overruled = tried.filter { $0.status == .problem || $0.check == .runtime }.map(\.check)
        let all = read.filter { $0.status != .ok || !overruled.contains($0.check) } + tried
        findings = Finding.Check.allCases.flatMap { check in all.filter { $0.check == check } }
    }

    package var problems: [Finding] { findings.filter { $0.status == .problem } }

    /// The report as `swarmctl doctor` prints it.
    package var text: String {
        var lines: [String] = []
        for finding in findings {
            let status = finding.status == .problem ? "PROBLEM" : finding.status.rawValue
            let topic = finding.expiry == nil ? finding.check.rawValue : "expiry"
            lines.append(status.padded(9) + (topic + " ").padded(13) + finding.message)
            if let remedy = finding.remedy { lines.append("".padded(22) + "Remedy: " + remedy) }
        }
        let count = problems.count
        let summary = count == 0 ? "No problems" : count == 1 ? "1 problem" : "\(count) problems"
        let place = nodeCount.map { "in a swarm of \($0) node\($0 == 1 ? "" : "s")" } ?? "on \(hostname)"
        return lines.joined(separator: "\n") + "\n\n\(summary) found \(place).\n"
    }

    enum CodingKeys: String, CodingKey {
        case hostname = "Hostname"
        case nodeCount = "NodeCount"
        case findings = "Findings"
    }
}
