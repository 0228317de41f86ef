import Ports
import SwarmCore
import SwarmModel
import SwarmNode

/// A build's network, described as a standalone container that has no process.
///
/// It so gets what a container on the default bridge gets: an address, DNS and a route out. It is never saved, so its
/// namespace goes when the daemon restarts.
enum BuildSandbox {
    static func container(id: String, on bridge: LocalNetwork?, at time: Timestamp) -> ContainerInfo {
        var settings = StandaloneContainer()
        settings.endpoints = bridge.map { [.init(networkID: $0.id, networkName: $0.name, isOverlay: false)] } ?? []
        let name = "build-\(id.prefix(12))"
        var info = ContainerInfo(
            id: id, name: name, image: "", imageID: "", labels: [:], state: .created, createdAt: time)
        info.request = ContainerRequest(id: id, name: name, image: "", spec: ContainerSpec())
        info.request?.standalone = settings
        return info
    }
}
