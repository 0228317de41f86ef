import APITypes
import Store
import SwarmCore
import SwarmModel
import SwarmNode

extension VolumeActions {
    /// Records a volume whose data is on no node yet. Its tasks wait until a user adopts it, or starts it empty.
    func expect() async throws(SwarmError) -> VolumeResponse {
        guard scope.store.hasUpgradedNodes else {
            throw SwarmError(.conflict, "some nodes run an earlier release, whose tasks would not wait")
        }
        let stack: String? = scope.stack(of: name, reported: nil)
        _ = try await api.perform(.volume(.noteCandidates(volume: name, nodes: [], stack: stack)), as: .daemon)
        return VolumeResponse()
    }
}
