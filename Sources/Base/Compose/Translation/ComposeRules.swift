import SwarmCore
package import SwarmModel

/// A service's variable from an `env_file`, with the value that Docker's grammar would give it.
struct LiteralValue: Sendable {
    /// The file's name of the service.
    var service: String
    var name: String
    var value: String
    var position: Position

    var assignment: String { "\(name)=\(value)" }
}

/// What a stack gets only because its files are written for Compose, and `docker stack deploy` would refuse them.
///
/// One new key can make that so, and must not change a deployed password or end a deployed service's restarts.
package struct ComposeRules: Sendable {
    /// The services that run once, with the place where another one awaits their end.
    private(set) var runningOnce: [String: Position] = [:]
    private var literalValues: [LiteralValue] = []

    init() {}

    /// - Parameters:
    ///   - document: with the services of all profiles, so that the choice of profiles changes no service.
    ///   - literalValues: the variables that Docker's grammar reads differently.
    init(_ document: Value, literalValues: [LiteralValue]) {
        self.literalValues = literalValues
        let services = EntryTable(document["services"])
        for dependency in services.entries.flatMap({ $0.value["depends_on"]?.entries ?? [] })
        where dependency.value["condition"]?.string == "service_completed_successfully" {
            guard let service = services[dependency.key], (service["restart"]?.string ?? "").isEmpty,
                service["deploy"]?["restart_policy"] == nil,
                service["deploy"]?["mode"]?.string?.hasSuffix("-job") != true
            else { continue }
            runningOnce[dependency.key] = dependency.keyPosition
        }
    }

    package var isEmpty: Bool { runningOnce.isEmpty && literalValues.isEmpty }

    /// Takes back what would change a deployed service, and returns the warnings that say so.
    package func keepBehavior(of deployed: [ServiceSpec], in specs: inout StackSpecs) -> [Diagnostic] {
        let byName = Dictionary(deployed.map { ($0.name, $0) }) { first, _ in first }
        var old: [String: ServiceSpec] = [:]
        for service in specs.services { old[service.key] = byName[service.spec.name] }
        return keepRestarts(of: old, in: &specs) + keepValues(of: old, in: &specs)
    }

    private func keepRestarts(of deployed: [String: ServiceSpec], in specs: inout StackSpecs) -> [Diagnostic] {
        var warnings: [Diagnostic] = []
        for (index, service) in specs.services.enumerated() {
            guard let position = runningOnce[service.key], let old = deployed[service.key], !old.isJob,
                old.taskTemplate.restartCondition == "any"
            else { continue }
            specs.services[index].edit { $0.taskTemplate.restartPolicy = nil }
            warnings.append(
                Diagnostic(
                    .notApplied("restart", .malfunction), at: position, path: "services.\(service.key)",
                    "never completes, because \(old.name) is deployed to restart whenever it ends. To run it once, "
                        + "add restart: \"no\" to it, or deploy once with --apply-all-keys"))
        }
        return warnings
    }

    /// A value that one deployed service has stays for all, because a new client needs its server's password.
    private func keepValues(of deployed: [String: ServiceSpec], in specs: inout StackSpecs) -> [Diagnostic] {
        let present: [String: Set<String>] = deployed.mapValues { Set($0.taskTemplate.containerSpec?.env ?? []) }
        let inUse = Set(literalValues.filter { present[$0.service]?.contains($0.assignment) == true }.map(\.assignment))
        let kept = Dictionary(grouping: literalValues.filter { inUse.contains($0.assignment) }, by: \.service)
        var warnings: [Diagnostic] = []
        for (index, service) in specs.services.enumerated() {
            guard let values = kept[service.key], let first = values.first else { continue }
            let byName = Dictionary(values.map { ($0.name[...], $0.assignment) }) { first, _ in first }
            specs.services[index].edit { spec in
                let variables: [String]? = spec.taskTemplate.containerSpec?.env
                spec.taskTemplate.containerSpec?.env = variables?.map { byName[$0.prefix { $0 != "=" }] ?? $0 }
            }
            warnings.append(
                Diagnostic(
                    .literalQuotes, at: first.position, path: "services.\(service.key).env_file",
                    "quotes, comments and $ stay part of the value of \(WarningSummary.list(values.map(\.name))), "
                        + "because the stack is deployed with that value. To read it as docker compose does, name the "
                        + "file by `path:`, or deploy once with --apply-all-keys"))
        }
        return warnings
    }
}

extension StackService {
    fileprivate mutating func edit(_ change: (inout ServiceSpec) -> Void) {
        change(&spec)
        guard var plain = specWithoutAdded else { return }
        change(&plain)
        specWithoutAdded = plain
    }
}
