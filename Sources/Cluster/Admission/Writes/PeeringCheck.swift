import Store
import SwarmCore
import SwarmModel

/// Refuses `export`, `failover` and `peer.share` on services for which they could not work.
struct PeeringCheck {
    let store: ObjectStore

    func check(_ spec: ServiceSpec) throws(SwarmError) {
        let options: ServiceOptions = spec.options
        if !options.export.isEmpty, let reason = obstacleToExport(spec) { throw refusal("export", reason) }
        if !options.failover.isEmpty, let reason = obstacleToFailover(spec) { throw refusal("failover", reason) }
        if !options.peerShare.isEmpty, let reason = obstacleToFailover(spec) { throw refusal("peer.share", reason) }
    }

    private func obstacleToExport(_ spec: ServiceSpec) -> String? {
        if spec.isJob { return "a job's tasks run to completion and get no traffic" }
        if spec.isExternal { return "gateways connect only to tasks, and this service has outside addresses" }
        let targets: [ObjectID] = spec.attachments.compactMap(\.target)
        let isReachable: Bool =
            targets.isEmpty
            || targets.compactMap { store.networks[$0]?.spec }.contains { $0.isOverlay || $0.driverName == "bridge" }
        return isReachable ? nil : "gateways reach tasks only on overlay and bridge networks"
    }

    private func obstacleToFailover(_ spec: ServiceSpec) -> String? {
        if spec.isJob { return "a job's tasks run to completion and get no traffic" }
        if spec.endpointSpec?.mode == "dnsrr" { return "it needs a virtual IP, which endpoint mode dnsrr lacks" }
        let hasOverlay: Bool = spec.attachments.compactMap(\.target).contains {
            store.networks[$0]?.spec.isOverlay == true
        }
        return hasOverlay ? nil : "it applies to callers on the service's overlay networks, and the service has none"
    }

    private func refusal(_ key: String, _ reason: String) -> SwarmError {
        SwarmError(.invalidArgument, "\(ServiceOptionTable.prefix)\(key) cannot be used: \(reason). Remove the label")
    }
}
