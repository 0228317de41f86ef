import Admission
import Store
import SwarmCore
import SwarmModel

/// The pairs of features that one stored service has had at the same time.
package struct FeatureCoverage: Sendable {
    package static let features: [String] =
        (Array(OptionGenerator.features.keys) + ["mount", "start-first", "quarantine", "quota", "node-drain"]).sorted()

    private var combinations: Set<Set<String>> = []

    package func covers(_ first: String, _ second: String) -> Bool {
        combinations.contains { $0.contains(first) && $0.contains(second) }
    }

    mutating func observe(_ service: Service, in store: ObjectStore) {
        let spec: ServiceSpec = service.spec
        let keys: [String] = (spec.labels ?? [:]).keys.compactMap { ServiceOptionTable.row(label: $0)?.key }
        var found: Set<String> = Set(keys.map(OptionGenerator.feature))
        if spec.taskTemplate.containerSpec?.mounts != nil { found.insert("mount") }
        if spec.update.isStartFirst { found.insert("start-first") }
        if store.resource(ofKind: StackPolicy.kind, named: DrawnService.stack) != nil { found.insert("quota") }
        store.forEachTask(ofService: service.id) { task in
            guard !task.status.state.isTerminal else { return }
            if task.quarantine != nil { found.insert("quarantine") }
            if task.sidecars != nil { found.insert("sidecar") }
            if store.nodes[task.nodeID ?? ""]?.spec.availability == "drain" { found.insert("node-drain") }
        }
        combinations.insert(found)
    }
}
