package import SwarmCore

extension ServiceOptions {
    /// Refuses the flag of an option that only tunes another one, which the service lacks.
    package func requirePartner(of row: OptionRow) throws(SwarmError) {
        guard labels?[row.label] != nil, let other = missingPartner(of: row.key) else { return }
        throw SwarmError(.invalidArgument, "--\(row.flag) has no effect by itself: give \(other) too")
    }

    private func missingPartner(of key: String) -> String? {
        let readiness: String = "--ready-http, --ready-tcp or --ready-cmd"
        switch key {
        case "ready.interval": return hasReadinessProbe ? nil : readiness
        case "ready.timeout", "ready.failures": return hasReadinessProbe || hasPrimaryProbe ? nil : readiness
        case "primary.interval", "primary.hand-over": return hasPrimaryProbe ? nil : "--primary-http or --primary-cmd"
        case "fault.for":
            return self.faultReset != .zero || self.faultDrop != .zero ? nil : "--fault-reset or --fault-drop"
        default: return nil
        }
    }
}
