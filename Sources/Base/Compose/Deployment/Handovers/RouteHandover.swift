import SwarmModel

/// A host name or a router of Traefik that one service of a stack has, and that the deployment wants for another.
///
/// It only orders writes, so the labels are compared as text. The manager judges what they mean.
struct RouteHandover: Sendable, Equatable {
    private struct Routes {
        /// The settings of each router, service and middleware, by the part of their keys that names it.
        var objects: [String: [String: String]] = [:]
        /// The routers, and the host names in their rules.
        var names: Set<String> = []

        init(_ spec: ServiceSpec?) {
            let labels: [(key: String, value: String)] = (spec?.labels ?? [:]).map { ($0.key.lowercased(), $0.value) }
            let enabled: String = labels.first { $0.key == "traefik.enable" }?.value.lowercased() ?? ""
            guard ["1", "t", "true"].contains(enabled) else { return }
            for (key, value) in labels where key.hasPrefix("traefik.") {
                let parts: [Substring] = key.split(separator: ".", maxSplits: 4)
                guard parts.count == 5 else { continue }
                let object: String = parts.prefix(4).joined(separator: ".")
                objects[object, default: [:]][key] = value
                guard parts[2] == "routers", parts[4] == "rule" else { continue }
                let quoted: [Substring] = value.split(omittingEmptySubsequences: false) { $0 == "`" || $0 == "\"" }
                let words: [String] = stride(from: 1, to: quoted.count, by: 2).map { quoted[$0].lowercased() }
                names.formUnion([object] + words.filter { !$0.hasPrefix("/") })
            }
        }
    }

    let giver: String
    let taker: String
    /// Whether the two define one object differently. Traefik drops it while both have running tasks.
    let conflicts: Bool

    /// By the names of taker and giver. A giver that is in no file is listed even if it stays.
    static func all(in plan: StackPlan, over state: StackState) -> [RouteHandover] {
        let givers: [(name: String, routes: Routes, lost: Set<String>)] = state.services.compactMap { service in
            let (old, new): (Routes, Routes) = (Routes(service.spec), Routes(plan.services[service.spec.name]))
            let lost: Set<String> = old.names.subtracting(new.names)
            return lost.isEmpty ? nil : (service.spec.name, old, lost)
        }.sorted { $0.name < $1.name }
        guard !givers.isEmpty else { return [] }
        return plan.services.sorted { $0.key < $1.key }.flatMap { taker, spec in
            let wanted: Routes = Routes(spec)
            return givers.filter { $0.name != taker && !$0.lost.isDisjoint(with: wanted.names) }.map { giver in
                RouteHandover(
                    giver: giver.name, taker: taker,
                    conflicts: giver.routes.objects.contains { wanted.objects[$0.key] ?? $0.value != $0.value })
            }
        }
    }
}
