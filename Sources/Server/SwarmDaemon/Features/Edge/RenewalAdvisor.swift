import Edge
import LibCrypto
import Logging
import NIOHTTP1
import SwarmCore

/// Asks the CA whether certificates should be renewed early, as before it revokes them (RFC 9773).
@NodeLoop
final class RenewalAdvisor {
    struct Advice: Sendable, Equatable {
        var isDue: Bool = false
        /// Until the next question.
        var wait: Duration = .seconds(6 * 3600)
    }

    private let context: NodeContext
    private let store: EdgeStore
    /// By host, so that a CA that always advises a renewal does not cause one after another.
    private var nextQuestions: [String: Instant] = [:]
    private var round: Task<Void, Never>?

    init(_ context: NodeContext, _ store: EdgeStore) { (self.context, self.store) = (context, store) }

    func stop() { round?.cancel() }

    /// Returns at once. Only the leader calls it.
    func check(_ records: [EdgeCertificate], _ settings: EdgeSettings) {
        guard round == nil else { return }
        let now: Instant = context.clock.now()
        nextQuestions = nextQuestions.filter { $0.value > now }
        let due: [EdgeCertificate] = records.filter { nextQuestions[$0.host] == nil }
        guard !due.isEmpty else { return }
        round = Task {
            let advice: [Advice] = await Self.ask(
                about: due.map { $0.ordered?.chain ?? "" }, ACMETransport(settings, context))
            for (record, advice) in zip(due, advice) where !Task.isCancelled {
                nextQuestions[record.host] = context.clock.now() + advice.wait
                if advice.isDue { await renew(record, settings) }
            }
            round = nil
        }
    }

    private func renew(_ seen: EdgeCertificate, _ settings: EdgeSettings) async {
        let now: Timestamp = context.clock.timestamp()
        do throws(SwarmError) {
            try await store.edit(seen.host) { record throws(SwarmError) in
                if record == seen { try record?.requestRenewal(settings, at: now) }
            }
            context.logger.info("the CA advises renewing a certificate", metadata: ["host": "\(seen.host)"])
        } catch {
            context.logger.warning(
                "failed to renew a certificate as the CA advises",
                metadata: ["host": "\(seen.host)", "error": "\(error)"])
        }
    }

    /// One answer for each chain. When the CA is down or busy, the rest is asked about in an hour.
    @concurrent nonisolated static func ask(about chains: [String], _ transport: ACMETransport) async -> [Advice] {
        defer { transport.removeFolder() }
        var answers: [Advice] = []
        do throws(ACMETransport.Failure) {
            let directory: JSONValue = try await transport.send(.GET, transport.settings.directory).body
            guard let base = directory["renewalInfo"]?.text else { return chains.map { _ in Advice() } }
            for chain in chains { answers.append(try await ask(about: chain, at: base, transport)) }
        } catch {
            answers += [Advice](repeating: Advice(wait: .seconds(3600)), count: chains.count - answers.count)
        }
        return answers
    }

    private nonisolated static func ask(
        about chain: String, at base: String, _ transport: ACMETransport
    ) async throws(ACMETransport.Failure) -> Advice {
        guard let block = try? PEMBlock.parse(Array(chain.utf8)).first,
            let leaf = try? X509Certificate(der: block.bytes),
            let issuer = leaf.authorityKeyIdentifier
        else { return Advice() }
        // As in DER, a leading zero keeps the top bit from being a sign.
        let sign: [UInt8] = (leaf.serial.first ?? 0) >= 0x80 ? [0] : []
        let name: String = Base64.urlString(issuer) + "." + Base64.urlString(sign + leaf.serial)
        do throws(ACMETransport.Failure) {
            let reply: ACMETransport.Reply = try await transport.send(
                .GET, base + (base.hasSuffix("/") ? "" : "/") + name)
            guard let text = reply.body["suggestedWindow"]?["start"]?.text, let start = Timestamp(text) else {
                return Advice()
            }
            let (now, wait): (Timestamp, Duration) = (
                transport.now(), min(reply.wait ?? Advice().wait, .seconds(24 * 3600))
            )
            return Advice(isDue: start <= now, wait: max(start <= now ? wait : min(wait, start - now), .seconds(60)))
        } catch {
            guard case .refused(let refusal) = error, !refusal.isTemporary else { throw error }
            return Advice()
        }
    }
}
