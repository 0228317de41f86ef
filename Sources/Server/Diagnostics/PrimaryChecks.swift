package import Reports
package import Store
package import SwarmCore
import SwarmModel

/// What `swarmctl doctor` says on a manager about services with a `primary.*` probe.
///
/// The findings belong to the check `routes`, because clients and managers of release 0.5 cannot decode a new one.
package struct PrimaryChecks {
    private let store: ObjectStore
    private let now: Timestamp

    package init(_ store: ObjectStore, at now: Timestamp) {
        self.store = store
        self.now = now
    }

    package var findings: [Finding] {
        store.services.sorted.filter { RoleCensus(of: $0, in: store)?.lacksPrimary(of: $0, at: now) == true }.map {
            .problem(
                .routes, "service \($0.spec.name) has no primary, so it serves no clients and is not backed up",
                remedy: "see `swarmctl explain \(Wording.quoted($0.spec.name))`")
        }
    }
}
