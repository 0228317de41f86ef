import ContainerdRuntime
import HostSystem
import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Gathers the facts for the checks of what a user does on this node: ``TwinCheck`` and `Retirement`.
@NodeLoop
struct VolumeGuard {
    /// A container must start promptly without a manager.
    private nonisolated static let containerTimeout: Duration = .seconds(2)
    private nonisolated static let leavingTimeout: Duration = .seconds(10)

    let node: NodeParts
    let copies: VolumeCopies
    let volumes: any VolumeStore

    /// `uses` says for each name whether the caller can write to the volume.
    func requireNoTwin(among uses: [String: Bool]) async throws(SwarmError) {
        guard !uses.isEmpty, node.lifecycle.state != .inactive else { return }
        let plain: [String] = try await BlockingWork.run { [copies] in
            let own: [String] = copies.inventory(of: Array(uses.keys)).filter(TwinCheck.isOwn).map(\.name)
            return uses.keys.sorted().filter { !own.contains($0) && !copies.isExternal($0) }
        }
        guard !plain.isEmpty else { return }
        let homes: [TwinCheck.Home]? = await homes(of: plain)
        guard homes?.isEmpty != true else { return }
        let check: TwinCheck = try await BlockingWork.run { [copies] in
            var inventory = VolumeInventory()
            inventory.volumes = copies.inventory(of: plain)
            inventory.oldCopies = copies.oldCopies()
            return TwinCheck(inventory: inventory, homes: homes)
        }
        for name in plain {
            guard let refusal = check.refusal(of: name, mayFill: uses[name] == true) else { continue }
            // A plugin may provide the name on this node.
            if (try? await volumes.volume(name))?.driver ?? "local" == "local" { throw refusal }
        }
    }

    /// A manager is refused for its role anyway, and a node without a session for its state.
    func requireNoDataLeftBehind() async throws(SwarmError) {
        guard node.lifecycle.state == .active, !node.view.isManager else { return }
        let obstacles: [String]
        do throws(SwarmError) {
            obstacles = try await ask(VolumeCalls.leftBehind, .init(), within: Self.leavingTimeout)
        } catch {
            // The swarm has removed this node, and so has given up its data.
            guard error.code != .permissionDenied else { return }
            let held: [VolumeInventory.Volume] = try await BlockingWork.run { [copies] in copies.inventory(of: nil) }
            return try Retirement.checkLeaving(holding: held)
        }
        try Retirement.checkLeaving(obstacles: obstacles)
    }

    private func homes(of names: [String]) async -> [TwinCheck.Home]? {
        let view: NodeView = node.view
        guard view.isManager else { return try? await ask(VolumeCalls.homes, names, within: Self.containerTimeout) }
        let current: ObjectStore? = try? await Deadline.run(within: Self.containerTimeout, "the leader") {
            () throws(SwarmError) in try await view.read()
        }
        let store: ObjectStore = current ?? view.store
        return view.nodeID.flatMap { store.nodes[$0] }.map { TwinCheck.homes(of: names, beside: $0, in: store) }
    }

    /// A manager that is silent leaves time for the next one.
    private func ask<Request, Response>(
        _ call: NodeCall<StoredNode, Request, Response>, _ request: Request, within limit: Duration
    ) async throws(SwarmError) -> Response {
        try await Deadline.run(within: limit, "a manager") { [managers = node.view.managers] () throws(SwarmError) in
            try await managers.call(call, request, timeout: limit / 2)
        }
    }
}

extension NodeAPI {
    func admitVolume(_ name: String, driver: Driver) async throws(SwarmError) {
        var mount = Mount(type: "volume", source: name, target: "/")
        mount.volumeOptions = VolumeOptions(driverConfig: driver)
        try await node.feature(VolumeFeature.self)?.requireNoTwin(for: [mount])
    }
}
