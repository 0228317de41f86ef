package import Store
import SwarmModel

/// The warnings of the services that a deployment leaves as they are, and that so get no write to return them.
package struct KeptServices {
    private let services: [Service]
    private let store: ObjectStore

    package init(_ stack: PlannedStack, in store: ObjectStore) {
        services = stack.kept
        self.store = store
    }

    package var identityWarnings: [ChangeFinding] {
        services.compactMap { service in
            ShortNameCheck(store).notice(about: service).map {
                ChangeFinding(.warning, .identity, service: service.spec.name, $0.problem, remedy: $0.remedy)
            }
        }
    }

    var findings: [ChangeFinding] {
        let firewalls = ClosedPorts(store.nodes.sorted)
        let closed: [ChangeFinding] = services.flatMap { service in
            firewalls.warnings(about: service).map {
                ChangeFinding(.warning, .firewall, service: service.spec.name, $0)
            }
        }
        let specs: [ServiceSpec] = services.map(\.spec)
        return identityWarnings + closed + specs.compactMap(LogDriverCheck.finding)
            + NodeFit.findings(about: specs, on: store.nodes.sorted)
    }
}
