import ClusterSecurity
import Peering
import SwarmCore
import SwarmModel

/// The peers whose gateways this node has failed to reach. Probes find out when one is back, so no client waits.
@NodeLoop
final class PeerOutages {
    private(set) var peers: Set<ObjectID> = []
    var onChange: () -> Void = {}
    private let keeper: PeerDirectoryKeeper
    private let dialer: PeerDialer

    init(_ keeper: PeerDirectoryKeeper, _ dialer: PeerDialer) { (self.keeper, self.dialer) = (keeper, dialer) }

    /// Probes until the peer answers or is removed.
    func add(_ id: ObjectID) {
        guard peers.insert(id).inserted else { return }
        onChange()
        Task {
            repeat { try? await Task.sleep(for: LinkHealth.interval) } while await isSilent(id)
            peers.remove(id)
            onChange()
        }
    }

    /// A gateway refuses a service without a name, which shows that it works.
    private func isSilent(_ id: ObjectID) async -> Bool {
        guard let credentials = try? keeper.credentials(), let trust = credentials.peers[id],
            let gateways = keeper.directory[id: id]?.link.gateways
        else { return false }
        let request: LinkRequest = .connect(request: ConnectRequest(service: "", port: 0, caller: nil))
        do throws(SwarmError) {
            _ = try await dialer.ask(request, gateways: gateways, of: trust, tls: credentials.tls)
            return false
        } catch { return error.code == .unavailable }
    }
}
