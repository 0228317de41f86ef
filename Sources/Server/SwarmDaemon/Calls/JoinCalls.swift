import ClusterSecurity
import LibCrypto
import SwarmCore
import SwarmModel
import SwarmNode

/// Answers the calls with which nodes enter the swarm and stay in it.
enum JoinCalls {
    @NodeLoop static func add(
        to calls: ClusterCallServer, _ driver: NodeDriver, _ enrolment: Enrolment, _ issuer: CertificateIssuer,
        _ certificates: Certificates
    ) {
        calls.on(ClusterCall.roots) { _, _ throws(SwarmError) in try await enrolment.roots() }
        calls.on(ClusterCall.challenge) { _, _ throws(SwarmError) in await enrolment.challenge() }
        calls.on(ClusterCall.enrol) { request, caller throws(SwarmError) in
            try await enrolment.enrol(request, from: caller.address)
        }
        calls.on(ClusterCall.reenrol) { request, _ throws(SwarmError) in try await enrolment.reenrol(request) }
        calls.on(ClusterCall.managers) { request, _ throws(SwarmError) in try await enrolment.managers(request) }
        calls.on(LeaderReport.call) { request, _ throws(SwarmError) in try await enrolment.leaderReport(request) }
        calls.on(ClusterCall.renew) { asked, caller throws(SwarmError) in
            let request = try X509Request.received(ClusterCall.bytes(ofBase64: asked.request))
            return try await issuer.issue(request, to: caller.node.id, by: caller.cluster, role: caller.node.spec.role)
        }
        calls.on(ClusterCall.followRoots) { roots, _ throws(SwarmError) in try await certificates.follow(roots) }
        calls.on(ClusterCall.announce) { announcement, caller throws(SwarmError) in
            try await driver.register(NodeJoin(caller.node.id, announcement))
        }
        calls.on(ClusterCall.gossipKeys) { _, caller throws(SwarmError) in caller.cluster.gossipKeys ?? [] }
    }
}
