import SwarmCore

/// The result of one recommendation of the CIS Docker Benchmark.
package struct CISFinding: Sendable, Equatable, Codable {
    package enum Status: String, Sendable, Codable {
        case ok
        /// A person has to decide, or the facts could not be collected.
        case manual
        case problem
    }

    /// The recommendation's number, such as `7.3`.
    package var check: String
    package var status: Status
    package var message: String
    /// Nil only for the status `ok`.
    package var remedy: String?
    /// The names of all services, networks or nodes that the finding is about.
    package var objects: [String]?

    package init(_ check: String, _ status: Status, _ message: String, remedy: String?, objects: [String]? = nil) {
        (self.check, self.status, self.message) = (check, status, message)
        (self.remedy, self.objects) = (remedy, objects)
    }

    enum CodingKeys: String, CodingKey {
        case check = "Check"
        case status = "Status"
        case message = "Message"
        case remedy = "Remedy"
        case objects = "Objects"
    }
}

/// The response of `GET /swarmd/doctor/cis`.
package struct CISReport: Sendable, Equatable, Codable {
    /// The edition whose numbers the findings use.
    package var benchmark = "CIS Docker Benchmark 1.6.0"
    package var hostname: String
    package var findings: [CISFinding]

    package init(hostname: String, findings: [CISFinding]) { (self.hostname, self.findings) = (hostname, findings) }

    package var hasProblems: Bool { count(.problem) > 0 }

    /// The report as `swarmctl doctor --cis` prints it.
    package var text: String {
        var lines: [String] = []
        for finding in findings {
            let status = finding.status == .problem ? "PROBLEM" : finding.status.rawValue
            lines.append(status.padded(9) + (finding.check + " ").padded(6) + finding.message)
            if let remedy = finding.remedy { lines.append("".padded(15) + "Remedy: " + remedy) }
        }
        let problems = count(.problem) == 1 ? "1 problem" : "\(count(.problem)) problems"
        return lines.joined(separator: "\n")
            + "\n\n\(benchmark): \(problems), \(count(.manual)) to review manually, \(count(.ok)) ok.\n"
    }

    private func count(_ status: CISFinding.Status) -> Int { findings.count { $0.status == status } }

    enum CodingKeys: String, CodingKey {
        case benchmark = "Benchmark"
        case hostname = "Hostname"
        case findings = "Findings"
    }
}
