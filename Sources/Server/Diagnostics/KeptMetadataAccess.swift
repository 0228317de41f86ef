package import Reports
package import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Names the services and containers that reach a cloud's metadata service because they predate its refusal.
package enum KeptMetadataAccess {
    package static func findings(in store: ObjectStore, containers: [String]) -> [Finding] {
        let services = MetadataExemptions(store).services.map(\.spec.name).sorted()
        let policy = "`swarmctl policy set --metadata deny STACK`, or with --default for all; allow keeps it"
        return [("services", services, "run \(policy)"), ("containers", containers.sorted(), "create them again")]
            .filter { !$0.1.isEmpty }
            .map { kind, names, remedy in
                .note(
                    .policy,
                    "these \(kind) keep their access to a cloud's metadata service from before the upgrade: "
                        + Wording.list(names), remedy: "to end that, \(remedy)")
            }
    }
}
