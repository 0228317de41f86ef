import DockerAPI
import EngineHTTP
import NIOHTTP1
import Overlay
import Reports
import SwarmCore
import SwarmModel
import SwarmNode

/// `GET /swarmd/encryption` and `POST /swarmd/encryption/rotate`. Any manager passes them to the leader.
enum EncryptionRoutes {
    private static let call = NodeCall<AnyManager, Question, EncryptionStatus>("nodes.encryption.status")
    private static let timeout: Duration = .seconds(15)

    /// Naming the generation to replace makes it safe to receive the call twice.
    private struct Question: Codable, Sendable {
        var replacedGeneration: UInt64?
        var force = false
    }

    @NodeLoop static func addCalls(to calls: ClusterCallServer, _ server: OverlayKeyServer) {
        calls.on(call) { question, _ throws(SwarmError) in
            try await server.status(after: question.replacedGeneration.map { ($0, question.force) })
        }
    }

    static func add(to router: inout Router, _ api: NodeAPI) {
        router.on(.GET, "/swarmd/encryption", access: .viewer) { _ in try .report(await ask(Question(), api)) }
        router.on(.POST, "/swarmd/encryption/rotate", access: .admin) { request in
            let text = request.value("force") ?? "false"
            guard let force = ["true": true, "1": true, "false": false, "0": false][text] else {
                throw SwarmError(.invalidArgument, "invalid force \"\(text)\": use true or false")
            }
            let generation = try await ask(Question(), api).generation
            return try .report(await ask(Question(replacedGeneration: generation, force: force), api))
        }
    }

    private static func ask(_ question: Question, _ api: NodeAPI) async throws -> EncryptionStatus {
        // This waits for a leader, and fails on a worker.
        _ = try await api.read()
        guard let leader = await leader(api) else {
            throw SwarmError(.unavailable, "the swarm has no leader; try again after the election")
        }
        return try await api.node.nodeCalls.call(call, on: leader, question, timeout: timeout).get()
    }

    @NodeLoop private static func leader(_ api: NodeAPI) -> ObjectID? { api.node.driver.machine?.leaderID }
}
