import Admission
import Store
import SwarmCore
import SwarmModel

/// The pairs of features that one stored service has had at the same time.
package struct FeatureCoverage: Sendable {
    package static let features: [String] =
        (OptionGenerator.ownFeatures + ofTasks + ["mount", "start-first"]).sorted()
    /// These come from verbs, and apply to any service that has tasks.
    static let ofTasks: [String] = OptionGenerator.companions + ["quarantine", "quota", "node-drain", "outage"]

    /// The options that a stored service has had, and the verbs that the leader has taken.
    package private(set) var keys: Set<String> = []
    var verbs: Set<FeatureVerb> = []
    private var combinations: Set<Set<String>> = []

    package func covers(_ first: String, _ second: String) -> Bool {
        combinations.contains { $0.contains(first) && $0.contains(second) }
    }

    static func features(of spec: ServiceSpec) -> Set<String> {
        var found: Set<String> = Set(keys(of: spec).map(OptionGenerator.feature))
        if spec.taskTemplate.containerSpec?.mounts != nil { found.insert("mount") }
        if spec.update.isStartFirst { found.insert("start-first") }
        return found
    }

    mutating func observe(_ store: ObjectStore) {
        let services: [Service] = store.services.sorted
        for service in services {
            keys.formUnion(Self.keys(of: service.spec))
            guard !service.spec.isSidecar, !GuestWriter.isGuest(service) else { continue }
            var found: Set<String> = Self.features(of: service.spec)
            if store.resource(ofKind: StackPolicy.kind, named: DrawnService.stack) != nil { found.insert("quota") }
            if services.contains(where: { $0.spec.options.runOf == service.spec.name }) { found.insert("run") }
            store.forEachTask(ofService: service.id) { task in
                guard !task.status.state.isTerminal else { return }
                if task.quarantine != nil { found.insert("quarantine") }
                if task.sidecars != nil { found.insert("sidecar") }
                guard let node = store.nodes[task.nodeID ?? ""] else { return }
                if node.spec.availability == "drain" { found.insert("node-drain") }
                if node.status.state != "ready" { found.insert("outage") }
            }
            combinations.insert(found)
        }
    }

    private static func keys(of spec: ServiceSpec) -> [String] {
        (spec.labels ?? [:]).keys.compactMap { ServiceOptionTable.row(label: $0)?.key }
    }
}
