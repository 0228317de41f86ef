import ClusterSecurity
import LibCrypto
import SwarmCore
import SwarmModel
import SwarmNode

/// Asks the nodes of a backup whether they have a working leader.
///
/// It calls as a stranger and proves its identity in the request, so it works before the restore has changed anything.
struct LeaderInquiry: Sendable {
    typealias Answers = [ObjectID: RestoreTakeover.Standing]

    private struct Reply: Sendable {
        let nodeID: ObjectID
        let standing: RestoreTakeover.Standing
        /// The managers that a node of 0.5 names, since it cannot vouch for them.
        var managers: [String] = []
    }

    /// So many addresses are asked at once.
    static let batchSize = 256
    private static let connectTimeout: Duration = .seconds(3)

    let context: NodeContext
    let identity: NodeIdentity
    /// The restored swarm's.
    let epoch: UInt64

    /// Returns the answers by the node that gave them, which need not be the one that had the address.
    func ask(_ addresses: [String]) async -> Answers {
        var answers: Answers = [:]
        var asked: Set<String> = []
        var next = addresses
        // The second pass asks the managers that the first has named.
        for _ in 1...2 {
            let fresh = next.map(HostAndPort.withPort).filter { asked.insert($0).inserted }
            next = []
            for start in stride(from: 0, to: fresh.count, by: Self.batchSize) {
                for reply in await replies(from: fresh.dropFirst(start).prefix(Self.batchSize)) {
                    answers[reply.nodeID] = reply.standing
                    next += reply.managers.prefix(NodeRecord.peersMax)
                }
            }
        }
        answers[identity.principal.nodeID] = nil
        return answers
    }

    private func replies(from addresses: ArraySlice<String>) async -> [Reply] {
        await withTaskGroup(of: Reply?.self) { group in
            for address in addresses { group.addTask { try? await reply(from: address) } }
            var replies: [Reply] = []
            for await case let reply? in group { replies.append(reply) }
            return replies
        }
    }

    private func reply(from address: String) async throws(SwarmError) -> Reply {
        do throws(SwarmError) {
            let (node, report) = try await call(LeaderReport.call, at: address)
            guard report.epoch != epoch else { return Reply(nodeID: node, standing: .following) }
            let start = context.clock.timestamp() + .nanoseconds(-max(report.uptimeNanoseconds, 0))
            return Reply(nodeID: node, standing: report.hasLeader ? .ledElsewhere(runningSince: start) : .leaderless)
        } catch {
            // That is how a stranger's unknown call is refused.
            guard [.permissionDenied, .unauthenticated].contains(error.code) else { throw error }
            return try await replyOfEarlierRelease(from: address)
        }
    }

    /// Only a manager with a quorum can refuse to renew a certificate on the ground that it has no such node.
    private func replyOfEarlierRelease(from address: String) async throws(SwarmError) -> Reply {
        let (node, managers) = try await call(ClusterCall.managers, at: address)
        do throws(SwarmError) {
            _ = try await call(ClusterCall.reenrol, at: address)
            return Reply(nodeID: node, standing: .following)
        } catch {
            if error.code == .permissionDenied {
                return Reply(nodeID: node, standing: .ledElsewhere(runningSince: nil))
            }
            return Reply(nodeID: node, standing: .leaderless, managers: managers)
        }
    }

    private func call<Response>(
        _ call: NodeCall<Anyone, ReenrolmentRequest, Response>, at address: String
    ) async throws(SwarmError) -> (node: ObjectID, response: Response) {
        let (verifier, time) = (PeerVerifier(trust: identity.trust), context.clock.timestamp())
        let seen = SeenChain()
        let trust: @Sendable ([[UInt8]]) throws(SwarmError) -> Void = { chain throws(SwarmError) in
            _ = try verifier.verify(chain: chain, at: time)
            seen.set(chain)
        }
        let challenge = try await ClusterCall.challenge.send(
            (), to: address, over: context.ports.peers, timeout: Self.connectTimeout, trust: trust)
        let response = try await call.send(
            ReenrolmentRequest(of: identity, newKey: .generate(), challenge: challenge), to: address,
            over: context.ports.peers, timeout: SwarmSession.callTimeout, trust: trust)
        return (try verifier.verify(chain: seen.chain, at: time).nodeID, response)
    }
}
