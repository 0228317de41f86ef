import SwarmCore

/// What a Dockerfile may ask for in one build.
package struct BuildRights: Sendable {
    var usesHostNetwork: Bool
    var forbidsHostPaths: Bool

    package init(usesHostNetwork: Bool, forbidsHostPaths: Bool) {
        (self.usesHostNetwork, self.forbidsHostPaths) = (usesHostNetwork, forbidsHostPaths)
    }

    func check(_ run: RunStep) throws(SwarmError) {
        guard run.network != .host || usesHostNetwork else {
            throw SwarmError(.permissionDenied, "--network=host must be allowed: give --network host to the build")
        }
        guard !forbidsHostPaths || !run.mounts.contains(where: \.pointsOutside) else {
            throw SwarmError(.permissionDenied, "[host-path] a mount's source begins with \"..\": write a plain path")
        }
    }
}
