import APITypes
package import Reports
package import SwarmCore
package import SwarmModel

/// What `swarmctl doctor` says about the image of the edge or of a tunnel. It asks no registry.
package struct ShippedImageCheck: Sendable {
    private static let maximumDays: Int64 = 90
    /// Reproducible builds have a fixed date from before 2015.
    private static let earliestBuild: Int64 = 1_420_070_400

    private let service: Service
    private let subject: String
    private let command: String

    package var image: String { service.spec.taskTemplate.containerSpec?.image ?? "" }

    /// Nil for any other service.
    package init?(_ service: Service) {
        let name: String = service.spec.name
        if EdgeService.isEdge(service.spec) {
            (subject, command) = ("the edge", "swarmctl edge update")
        } else if service.spec.labels?[TunnelLabel.key] != nil {
            (subject, command) = ("tunnel \(name)", "swarmctl tunnel update \(name)")
        } else {
            return nil
        }
        self.service = service
    }

    /// `built` and `labels` are those of the image, if this node has it.
    package func finding(built: Timestamp?, labels: [String: String]?, at now: Timestamp) -> Finding? {
        guard var reference = ImageReference(image) else { return nil }
        let isPinned: Bool = reference.digest != nil
        reference.digest = reference.tag == nil ? reference.digest : nil
        let start: String = "\(subject) runs \(reference.familiar)"
        let versions: [String?] = [reference.tag, labels?["org.opencontainers.image.version"]]
        if versions.contains(where: { ShippedImage.isOutdatedTraefik(reference, version: $0) }) {
            return .note(.runtime, "\(start), a version below this release's \(ShippedImage.edge)", remedy: command)
        }
        // A pinned image is at least as old as the service's last change.
        let known: Timestamp? = built.flatMap { $0.seconds > Self.earliestBuild ? $0 : nil }
        guard let since = known ?? (isPinned ? service.updatedAt : nil) else { return nil }
        let days: Int64 = (now.seconds - since.seconds) / 86_400
        guard days > Self.maximumDays else { return nil }
        let age: String = (known == nil ? "at least " : "") + "\(days) days old"
        return .note(.runtime, "\(start), which is \(age) and may lack security updates", remedy: command)
    }
}
