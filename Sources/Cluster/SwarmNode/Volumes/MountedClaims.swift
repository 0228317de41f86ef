package import Ports
package import SwarmCore
package import SwarmModel

extension ContainerInfo {
    /// Returns those of its task's claims that have to hold at its start. It may have passed over its slot's volumes.
    ///
    /// It throws if the slot has got a volume since the container was created with another one.
    package func mountedClaims(among claims: [VolumeClaim]) throws(SwarmError) -> [VolumeClaim] {
        var mounted: [VolumeClaim] = []
        for claim in claims {
            guard let path = claim.path, !mounts.contains(where: { $0.name == claim.name }) else {
                mounted.append(claim)
                continue
            }
            let hasNamed: Bool = mounts.contains { $0.destination == path && $0.name == claim.namedVolume }
            let hasUnnamed: Bool = mountFindings.contains { $0.path == path && $0.place == .unnamed }
            if hasNamed, claim.origin == .existing {
                mounted.append(claim)
            } else if hasNamed || hasUnnamed && claim.namedVolume == nil && request?.slotVolumes[path] == nil {
                throw SwarmError(
                    .failedPrecondition,
                    "the task was prepared before its slot had volume \(claim.name) at \(path), so it was not started. "
                        + "The next task gets that volume")
            }
        }
        return mounted
    }
}
