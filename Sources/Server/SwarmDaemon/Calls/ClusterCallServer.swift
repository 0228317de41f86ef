import ClusterSecurity
import LibCrypto
import Logging
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Transport

/// Checks who makes a call between nodes, and passes it to the part that answers it.
@NodeLoop
final class ClusterCallServer {
    weak var overlayKeys: OverlayKeyServer?
    weak var peers: PeerDirectoryKeeper?
    weak var certificates: Certificates?
    weak var nodeCalls: NodeCalls?
    weak var audit: Audit?
    weak var imageExchange: ImageExchange?
    weak var containerImages: ContainerImageGate?
    private let context: NodeContext
    private let driver: NodeDriver
    private let enrolment: Enrolment
    private let issuer: CertificateIssuer
    private let logs: Logs

    init(
        _ context: NodeContext, _ driver: NodeDriver, _ enrolment: Enrolment, _ issuer: CertificateIssuer, _ logs: Logs
    ) {
        (self.context, self.driver, self.enrolment, self.issuer, self.logs) = (context, driver, enrolment, issuer, logs)
    }

    func answer(_ call: PeerCall, from caller: NodePrincipal?, _ address: String) async -> Result<[UInt8], SwarmError> {
        do throws(SwarmError) { return .success(try await answerAnyone(call, caller, address)) } catch {
            context.logger.notice(
                "rejected a call from another node",
                metadata: [
                    "call": "\(call.name)", "peer.id": "\(caller?.nodeID ?? "")", "peer.address": "\(address)",
                    "error": "\(error)",
                ])
            audit?.noteFailure(of: call, from: caller, at: address, error)
            return .failure(error)
        }
    }

    private func answerAnyone(
        _ call: PeerCall, _ caller: NodePrincipal?, _ address: String
    ) async throws(SwarmError) -> [UInt8] {
        switch call.name {
        case ClusterCall.roots: return try ClusterCall.encode(enrolment.roots())
        case ClusterCall.challenge: return enrolment.challenge()
        case ClusterCall.enrol:
            let request = try ClusterCall.decode(EnrolmentRequest.self, call.body)
            return try ClusterCall.encode(await enrolment.enrol(request, from: address))
        case ClusterCall.reenrol:
            let request = try ClusterCall.decode(ReenrolmentRequest.self, call.body)
            return try ClusterCall.encode(await enrolment.reenrol(request))
        default:
            guard let caller else {
                throw SwarmError(.unauthenticated, "\(call.name) is for nodes of the swarm; join it first")
            }
            return try await answerNode(call, caller)
        }
    }

    /// Calls that any node answers, on the strength of the caller's certificate.
    private func answerNode(_ call: PeerCall, _ caller: NodePrincipal) async throws(SwarmError) -> [UInt8] {
        guard driver.machine?.isExpelled(caller.nodeID) != true else { throw Self.removed(caller.nodeID) }
        if call.name.hasPrefix(NodeCalls.prefix), let nodeCalls {
            try caller.require(.manager)
            return try await nodeCalls.answer(call)
        }
        if ImageCalls.names.contains(call.name), let imageExchange {
            return try await imageExchange.answer(call, from: caller)
        }
        if AuditReplication.calls.contains(call.name), let audit {
            return try await audit.replication.answer(call, from: caller)
        }
        if call.name == OverlayKeyServer.callName, let overlayKeys {
            return try await overlayKeys.answer(call.body, from: caller.nodeID)
        }
        switch call.name {
        case ClusterCall.followRoots:
            try caller.require(.manager)
            try certificates?.follow(ClusterCall.decode(WantedRoots.self, call.body))
            return []
        case ClusterCall.logs: return try await logs.answer(call.body, to: caller)
        default: return try await answerAsManager(call, caller)
        }
    }

    /// Calls that only a manager answers, for a caller that is in its store.
    private func answerAsManager(_ call: PeerCall, _ caller: NodePrincipal) async throws(SwarmError) -> [UInt8] {
        let store = try await driver.read()
        guard let cluster = store.cluster, let node = store.nodes[caller.nodeID] else {
            throw Self.removed(caller.nodeID)
        }
        if let response = try await containerImages?.answer(call, in: store) { return response }
        switch call.name {
        case ClusterCall.renew:
            let asked = try ClusterCall.decode(RenewalRequest.self, call.body)
            let request = try X509Request.received(ClusterCall.bytes(ofBase64: asked.request))
            return try ClusterCall.encode(await issuer.issue(request, to: node.id, by: cluster, role: node.spec.role))
        case ClusterCall.announce:
            try await driver.register(NodeJoin(node.id, ClusterCall.decode(NodeAnnouncement.self, call.body)))
            return []
        case PersistedFileCalls.name:
            return try await PersistedFileCalls(driver: driver).answer(call.body, from: node.id, in: store)
        case PeerDirectoryKeeper.query: return try ClusterCall.encode(peers?.update(from: store))
        case NodeAccess.call: return try NodeAccess.answer(call.body, from: store)
        case ClusterCall.gossipKeys: return try ClusterCall.encode(cluster.gossipKeys ?? [])
        default: throw SwarmError(.unimplemented, "\(call.name): this version of swarmd does not support the call")
        }
    }

    private static func removed(_ node: String) -> SwarmError {
        SwarmError(
            .permissionDenied, "node \(node) was removed from the swarm; run \"swarm leave\" on it and join again")
    }
}
