import Logging
import Membership
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// On the leader of a restored swarm, keeps asking the backup's missing nodes whether they may be taken over.
@NodeLoop
final class TakeoverSearch {
    private let context: NodeContext
    private let driver: NodeDriver
    private var isBusy = false

    init(_ context: NodeContext, _ driver: NodeDriver) {
        self.context = context
        self.driver = driver
    }

    func tick() {
        guard !isBusy, driver.isLeader, driver.store.cluster?.takeover == .pending, let session = driver.session
        else { return }
        isBusy = true
        Task {
            await ask(in: session)
            if session === driver.session, session.takeover.isDeclined { await recordRefusal() }
            isBusy = false
        }
    }

    private func ask(in session: SwarmSession) async {
        let nodes = session.takeover.nodesToAsk(in: driver.store)
        guard !nodes.isEmpty, let machine = driver.machine else { return }
        let routes = nodes.map { session.complete(machine.route(to: $0)) }
        let inquiry = LeaderInquiry(context: context, identity: session.identity, epoch: machine.epoch)
        let answers = await inquiry.ask(routes.flatMap(\.addresses))
        guard session === driver.session, !answers.isEmpty else { return }
        session.takeover.receive(answers, in: driver.store)
        let found = routes.filter { session.takeover.mayContact($0.nodeID, in: driver.store) }.flatMap(\.addresses)
        guard !found.isEmpty else { return }
        let seeds = found.map { PeerAddress(host: HostAndPort.host(of: $0), port: context.configuration.gossipPort) }
        driver.step(.gossip(.join(seeds: seeds + session.record.peers.compactMap { PeerAddress($0.gossipAddress) })))
    }

    /// The next tick tries again if the write fails.
    private func recordRefusal() async {
        guard var cluster = driver.store.cluster else { return }
        cluster.takeover = .declined
        guard (try? await driver.write({ [cluster] in .bootstrap(ticket: $0, [.update(.cluster(cluster))]) })) != nil
        else { return }
        context.logger.warning(
            """
            the swarm of the restored backup still has a leader, so this copy leaves its nodes alone. To replace that \
            swarm, run "swarm leave --force" here, and then "swarm restore --force"
            """)
    }
}

extension NodeDriver {
    /// Whether this node may send the other one a call, or a leader's message. See ``RestoreTakeover``.
    func mayContact(_ node: ObjectID) -> Bool { session?.takeover.mayContact(node, in: store) != false }
}
