@testable import SwarmDaemon

extension LocalNode {
    nonisolated var audit: Audit { listed(Audit.self) }
    nonisolated var streams: PeerStreams { listed(PeerStreams.self) }
    var backups: Backups { listed(BackupFeature.self).backups }
    var containerImages: ContainerImageGate { listed(ImagePolicyFeature.self).containers }

    private nonisolated func listed<Feature: DaemonFeature>(_ type: Feature.Type) -> Feature {
        guard let found = feature(type) else { preconditionFailure("\(type) is not in DaemonFeatures") }
        return found
    }
}
