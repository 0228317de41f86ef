import Admission
import BuildPlanning
import Overlay
import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// A build's network, described as a standalone container that has no process.
///
/// It so gets what a container on that network gets: an address, DNS and a route out. It is never saved, so its
/// namespace goes when the daemon restarts.
enum BuildSandbox {
    static func container(id: String, on network: String?, stack: String?, permit: BuildPermit, at time: Timestamp)
        -> ContainerInfo
    {
        var settings = StandaloneContainer()
        settings.endpoints = network.map { [.init(networkID: $0, networkName: $0, isOverlay: false)] } ?? []
        (settings.egressCeiling, settings.closesMetadata) = (permit.egressList, !permit.grantsMetadata)
        let name = PolicyIdentity.containerName(ofBuild: id, stack: stack)
        var info = ContainerInfo(
            id: id, name: name, image: "", imageID: "", labels: [:], state: .created, createdAt: time)
        info.request = ContainerRequest(id: id, name: name, image: "", spec: ContainerSpec())
        info.request?.standalone = settings
        return info
    }

    /// Finds a build's named network, and admits the build to it as a task of its stack.
    static func admit(
        _ options: BuildOptions, for principal: Principal, in store: ObjectStore?, _ api: NodeAPI
    ) async throws(SwarmError) -> (networkID: String?, warnings: [String]) {
        guard case .named(let name) = options.network else { return (nil, []) }
        let local: LocalNetwork? = await api.node.standalone.machine.localNetwork(name)
        // Only an admin builds on a worker, and the leader checks the attachment.
        guard let store else { return (local?.id ?? name, []) }
        let matches: [Network] = name.count < 12 ? [] : store.networks.sorted.filter { $0.id.hasPrefix(name) }
        let shared: Network? = local == nil ? store.networks.named(name) ?? matches.first : nil
        guard let id = local?.id ?? shared?.id else {
            throw SwarmError(.notFound, "cannot build: network \(name) not found. It must exist before the build")
        }
        var spec: NetworkSpec = shared?.spec ?? NetworkSpec(name: local?.name ?? name)
        if let local { spec.driverConfiguration = Driver(name: local.driver ?? "bridge") }
        let verdict = AdmissionCheck(store: store, principal: principal).verdict(
            onBuildOf: options.stack, joining: spec)
        if let error = verdict.error { throw error }
        guard spec.isOverlay || spec.driverName == "bridge" || PolicySet(store).policy(of: options.stack).allowTo == nil
        else {
            throw SwarmError(
                .permissionDenied,
                "cannot build: the policy's allow-to is not enforced on network \(name). Use an overlay")
        }
        guard shared == nil || spec.attachable == true else {
            throw SwarmError(
                .permissionDenied, "cannot build: network \(name) is not attachable. Create it with --attachable")
        }
        return (id, verdict.warningLines)
    }
}
