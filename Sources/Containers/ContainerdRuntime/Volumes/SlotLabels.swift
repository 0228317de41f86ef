import Ports
import SwarmCore
import SwarmModel

/// Says whose an unnamed volume is. The labels go with it when it moves, and when it becomes an old copy.
struct SlotLabels: Sendable {
    static let service: String = "com.swarmd.volume.service"
    static let slot: String = "com.swarmd.volume.slot"
    static let path: String = "com.swarmd.volume.path"
    /// The ID of the image that has filled the volume.
    static let image: String = "com.swarmd.volume.image"

    private var common: [String: String] = [:]

    /// A container that is no task gives no labels.
    init(_ request: ContainerRequest, imageID: String, stack: String?) {
        guard request.standalone == nil, let service = request.labels["com.docker.swarm.service.name"] else { return }
        common = [Self.service: service, Self.image: imageID]
        common[StackLabel.namespace] = stack
        // A task's container is named SERVICE.SLOT.TASK, or SERVICE.NODE.TASK in the global mode.
        common[Self.slot] = request.name.split(separator: ".").dropLast().last.flatMap { Int($0) }.map { "\($0)" }
    }

    func labels(at path: String) -> [String: String] {
        common.isEmpty ? [:] : common.merging([Self.path: path]) { $1 }
    }
}
