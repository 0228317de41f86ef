import Dispatching
import FoundationEssentials
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@testable import SwarmDaemon

/// What a node asks of managers in a new session, and how it retries.
@Suite struct ManagerCallTests {
    private static let kinds: [String] = [ImagePolicy.kind]

    @Test func `a worker asks about image policies only if it or the leader knows of one`() async throws {
        try await MemoryCluster.with(managers: 1, workers: 1) { cluster in
            let worker: MemoryCluster.Host = cluster.hosts[1]
            let path: String = worker.node.context.paths.directory + "/has-image-policy"
            @NodeLoop func follow() -> Task<Void, Never> {
                Task { await worker.node.containerImages.presence.follow() }
            }

            var follower: Task<Void, Never> = follow()
            defer { follower.cancel() }
            _ = await cluster.clock.sleep(for: .seconds(10))
            #expect(cluster.network.calls["images.policies"] == nil)
            #expect(worker.node.feature(ClusterPeering.self)?.keeper.needsQuery == false)

            // This sends no notification, as if it had been lost.
            let policy = try CustomResourceSpec(name: "swarm", ImagePolicy(requireDigest: true))
            try await cluster.submit(.resource(.create(policy)))
            try await cluster.eventually("the worker knows") { FileManager.default.fileExists(atPath: path) }

            follower.cancel()
            await worker.stop()
            let stored = try #require(cluster.hosts[0].node.driver.store.resources(ofKind: ImagePolicy.kind).first)
            try await cluster.submit(.resource(.remove(kind: ImagePolicy.kind, id: stored.id)))
            try await worker.start()
            follower = follow()
            try await cluster.eventually("the worker forgets") { !FileManager.default.fileExists(atPath: path) }
        }
    }

    @Test func `a kind counts as used unless the leader of this session says otherwise`() {
        let claim = LeaderClaim(epoch: 1, term: 1, nodeID: "leader")
        let (session, next) = (SessionID(leader: claim, number: 1), SessionID(leader: claim, number: 2))
        let first: PeerMessage = .toAgent(
            .update(
                AssignmentUpdate(
                    session: session, base: .held(attempt: 1), version: 1, delta: AssignmentDelta(), managers: [])))
        var unused = UnusedResources()
        // This update has no list.
        unused.receive(.peer(first, from: "leader"))
        #expect(!unused.contains(Self.kinds, in: session))

        unused.receive(.peer(UnusedResources.annotate(first, from: ObjectStore()), from: "leader"))
        #expect([session, next, nil].map { unused.contains(Self.kinds, in: $0) } == [true, false, false])
        #expect(!unused.contains(["a-later-kind"], in: session))

        let answer: PeerMessage = .toAgent(.beatAnswered(session))
        #expect(UnusedResources.annotate(answer, from: ObjectStore()).fields == PeerFields())
    }

    @Test func `failed calls share their rounds of retries, and nodes do not`() {
        func rounds(seed: UInt64, callers: Int) -> [Instant] {
            var (backoff, generator, now) = (ManagerBackoff(), SeededGenerator(seed: seed), Instant.zero)
            return (0..<12).map { _ in
                let delays = Set((0..<callers).map { _ in backoff.noteFailure(at: now, using: &generator) })
                #expect(delays.count == 1)
                now = now + (delays.first ?? .zero)
                return now
            }
        }
        let times: [Instant] = rounds(seed: 1, callers: 5)
        #expect(times == rounds(seed: 1, callers: 1))
        #expect(times != rounds(seed: 2, callers: 1))
        #expect((ManagerBackoff.maximum / 2...ManagerBackoff.maximum).contains(times[11] - times[10]))
    }

    @Test(arguments: [true, false])
    func `a success or a quiet minute resets the backoff`(succeeds: Bool) {
        var (backoff, generator, now) = (ManagerBackoff(), SeededGenerator(seed: 1), Instant.zero)
        for _ in 0..<8 { now = now + backoff.noteFailure(at: now, using: &generator) }
        if succeeds { backoff.noteSuccess() } else { now = now + .seconds(60) }
        let delay: Duration = backoff.noteFailure(at: now, using: &generator)
        #expect(delay <= .milliseconds(250))
    }
}
