import APITypes
import Compose
import SwarmClient
import SwarmCore
import SwarmModel

/// The end of `stack deploy --wait`: what keeps clients from a service, and each address with its state.
enum StackAddresses {
    /// `verdicts` are by the services' keys. A daemon that gives none has no list of addresses either.
    static func report(on intent: StackIntent, _ verdicts: [String: ServiceVerdict], _ invocation: Invocation)
        async throws
    {
        guard !verdicts.isEmpty else { return }
        let (console, specs): (Console, StackSpecs) = (invocation.console, intent.specs)
        var (failures, named): ([String], Set<String>) = ([], [])
        for service in specs.services {
            guard let verdict = verdicts[service.key], verdict.concernsClients,
                let text = verdict.sentence(about: "service \(service.spec.name)")
            else { continue }
            named.insert(service.spec.name)
            if verdict.failsDeployment(of: service.spec) {
                failures.append(text)
            } else {
                console.complain("Warning: " + text)
            }
        }
        let addresses: [ServiceAddress] = try await Outage.outlast(console) {
            try await invocation.client.get("/swarmd/addresses", ["stack": specs.namespace])
        }
        // Only Traefik itself finds some mistakes.
        named.formUnion(specs.services.filter { verdicts[$0.key]?.state == .completed }.map(\.spec.name))
        for item in addresses {
            guard let problem = item.problem, named.insert(item.service).inserted else { continue }
            console.complain("Warning: \(item.address) is \(item.state): \(problem)".printable)
        }
        if !addresses.isEmpty, !invocation.isOn("quiet") {
            // Scripts take an empty standard output to mean that nothing has changed.
            for line in table(addresses).split(separator: "\n").map(String.init) {
                if intent.plan.isEmpty { console.complain(line) } else { console.print(line) }
            }
        }
        console.flush()
        guard failures.isEmpty else {
            throw CommandFailure(failures.joined(separator: "\n"), status: StackStatus.unsettled)
        }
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
