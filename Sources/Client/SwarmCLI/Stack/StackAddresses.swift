import APITypes
import Compose
import SwarmClient
import SwarmCore
import SwarmModel

/// The end of `stack deploy --wait`: each address with its state, and the mistakes that only Traefik itself finds.
struct StackAddresses {
    private var addresses: [ServiceAddress] = []
    private var warnings: [String] = []
    /// A line for each service that none of its addresses reaches, although its verdict does not say so.
    private(set) var failures: [String] = []

    /// `seen` is by the services' keys. A daemon that gives no verdicts has no list of addresses either.
    mutating func read(_ intent: StackIntent, _ seen: [String: ServiceProgress], _ wait: Wait) async throws {
        guard seen.values.contains(where: { $0.verdict != nil }) else { return }
        let names: Set<String> = Set(intent.specs.services.map(\.spec.name))
        let silent: [ServiceSpec] = seen.values.filter { $0.verdict?.concernsClients == false && !$0.isCompleted }
            .map(\.service.spec).sorted { $0.name < $1.name }
        // Traefik takes a moment to load a new route.
        let end: Instant = StackClock.now + Settling.standardMonitor
        try await wait.until {
            let query: Query = ["stack": intent.specs.namespace]
            addresses = try await wait.invocation.client.get("/swarmd/addresses", query, as: [ServiceAddress].self)
                .filter { names.contains($0.service) }
            let byService: [String: [ServiceAddress]] = Dictionary(grouping: addresses, by: \.service)
            warnings = []
            failures = []
            for spec in silent {
                let own: [ServiceAddress] = byService[spec.name] ?? []
                guard let item = own.first(where: { $0.problem != nil }), let problem = item.problem else { continue }
                let text: String = "\(item.address) is \(item.state): \(problem)".printable
                let fails: Bool = own.allSatisfy { $0.state == "unreachable" } && spec.options.updateRequireListening
                if fails { failures.append(text) } else { warnings.append("Warning: " + text) }
            }
            return failures.isEmpty || StackClock.now >= end || wait.isOverdue ? nil : Wait.Pending { $0 }
        }
    }

    func show(_ intent: StackIntent, _ invocation: Invocation) {
        let console: Console = invocation.console
        for warning in warnings { console.complain(warning) }
        guard !addresses.isEmpty, !invocation.isOn("quiet") else { return }
        // Scripts take an empty standard output to mean that nothing has changed.
        for line in Self.table(addresses).split(separator: "\n").map(String.init) {
            if intent.plan.isEmpty { console.complain(line) } else { console.print(line) }
        }
        console.flush()
    }

    private static func table(_ addresses: [ServiceAddress]) -> String {
        let rows: [[String]] = addresses.map {
            [$0.address, $0.service, $0.state, $0.certificate ?? "", $0.problem ?? ""]
        }
        let columns: [Int] = (0..<5).filter { column in rows.contains { !$0[column].isEmpty } }
        let titles: [String] = ["ADDRESS", "SERVICE", "STATE", "CERTIFICATE", "PROBLEM"]
        return Table(([titles] + rows).map { row in columns.map { row[$0] } }).text
    }
}
