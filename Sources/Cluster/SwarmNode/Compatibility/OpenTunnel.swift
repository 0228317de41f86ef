import Orchestration
import SwarmCore
import SwarmModel

/// A tunnel without an allow list, whose machine every task on its networks can reach. `tunnel add` now sets one.
enum OpenTunnel {
    static func isOne(_ service: Service) -> Bool {
        service.spec.labels?[TunnelLabel.key] != nil && service.enforcedLabels?[AllowRule.label] == nil
    }

    /// Also closes the spec that a rollback restores.
    static func close(_ service: inout Service) {
        guard isOne(service) else { return }
        let old: Service = service
        service.spec.labels?[AllowRule.label] = AllowRule.nobody
        if old.previousSpec?.labels?[AllowRule.label] == nil {
            service.previousSpec?.labels?[AllowRule.label] = AllowRule.nobody
        }
        service.recordChange(after: old, at: old.updatedAt)
    }
}
