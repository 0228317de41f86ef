import Edge
import Logging
import SwarmCore
import SwarmNode

/// Orders and renews the edge's certificates while this node leads.
@NodeLoop
final class EdgeIssuer {
    private static let interval: Duration = .seconds(1)
    /// A new certificate is worth waiting for an election.
    private static let maximumSaves: Int = 60

    /// Empty except on the leader.
    private(set) var hosts: [String: CertificateChoice.Host] = [:]
    private let context: NodeContext
    private let view: NodeView
    private let store: EdgeStore
    private let advisor: RenewalAdvisor
    /// By host.
    private var orders: [String: Task<Void, Never>] = [:]
    /// An order has its own time limit. A host without a place stays due.
    private var places = SharedPool<String>(
        PoolLimits("certificate orders", places: 12, share: 8, reserved: 0, hold: nil))
    private var lastCheck: (revision: Int, time: Instant)?
    /// The settings of the last order, and whether it has reached the CA. Until one does, they go one at a time.
    private var lastOrder: (settings: EdgeSettings, wasSent: Bool)?
    private var backoff: Backoff = Backoff(initial: .seconds(5), maximum: .seconds(300))
    private var pausedUntil: Instant = .zero

    init(_ context: NodeContext, _ view: NodeView, _ store: EdgeStore) {
        (self.context, self.view, self.store) = (context, view, store)
        advisor = RenewalAdvisor(context, store)
    }

    func run() async {
        ACMETransport.removeLeftovers(context)
        while await context.clock.tick(every: Self.interval) {
            guard view.leaderTerm != nil, store.isEnabled else {
                (hosts, lastCheck) = ([:], nil)
                advisor.stop()
                continue
            }
            let now: Instant = context.clock.now()
            if let lastCheck, lastCheck.revision == store.revision, now - lastCheck.time < EdgeStore.refreshInterval {
                continue
            }
            lastCheck = (store.revision, now)
            await check()
        }
        advisor.stop()
        for order in orders.values { order.cancel() }
    }

    private func check() async {
        guard let state = try? await store.read(), let settings = state.settings else { return }
        hosts = state.choice.hosts
        let queue: OrderQueue = await Self.queue(state, at: context.clock.timestamp())
        advisor.check(queue.current, settings)
        if let host = queue.obsolete.first {
            // The next check tries again.
            try? await store.edit(host) { if $0 == state.certificates[host] { $0 = nil } }
        }
        if lastOrder?.settings != settings { (lastOrder, pausedUntil) = (nil, .zero) }
        guard pausedUntil <= context.clock.now() else { return }
        for host in queue.due where orders[host] == nil && (orders.isEmpty || lastOrder?.wasSent == true) {
            guard places.take(host, for: PoolOwner(stack: state.owners[host]?.first ?? nil)) == nil else { continue }
            orders[host] = Task {
                await order(host, seen: state.certificates[host], settings)
                places.release(host)
                (orders[host], lastCheck) = (nil, nil)
            }
        }
    }

    @concurrent private static func queue(_ state: EdgeState, at now: Timestamp) async -> OrderQueue {
        OrderQueue(state, at: now)
    }

    private func order(_ host: String, seen: EdgeCertificate?, _ settings: EdgeSettings) async {
        do throws(SwarmError) {
            try await store.edit(host) { [clock = context.clock] record throws(SwarmError) in
                guard record == seen else { throw SwarmError(.outdatedVersion, "the certificate has changed") }
                record = record ?? EdgeCertificate(host: host)
                record?.beginOrder(settings, at: clock.timestamp())
            }
            let lego: Lego = Lego(transport: ACMETransport(settings, context))
            let result: Result<KeyPair, OrderFailure> = await lego.order(host)
            guard !Task.isCancelled else { return }
            note(result, of: host, settings)
            try await save(result, of: host, settings)
        } catch {
            guard error.code != .outdatedVersion else { return }
            context.logger.warning(
                "failed to store a certificate's order", metadata: ["host": "\(host)", "error": "\(error)"])
        }
    }

    private func note(_ result: Result<KeyPair, OrderFailure>, of host: String, _ settings: EdgeSettings) {
        lastOrder = (settings, true)
        guard case .failure(let failure) = result else {
            backoff.reset()
            return context.logger.info("received a certificate", metadata: ["host": "\(host)"])
        }
        context.logger.warning(
            "failed to order a certificate", metadata: ["host": "\(host)", "error": "\(failure.message)"])
        guard failure.kind == .notSent else { return backoff.reset() }
        var generator: SystemRandomNumberGenerator = SystemRandomNumberGenerator()
        (lastOrder, pausedUntil) = ((settings, false), context.clock.now() + backoff.next(using: &generator))
    }

    private func save(
        _ result: Result<KeyPair, OrderFailure>, of host: String, _ settings: EdgeSettings
    ) async throws(SwarmError) {
        let now: Timestamp = context.clock.timestamp()
        for attempt in 1...Self.maximumSaves {
            do throws(SwarmError) {
                return try await store.edit(host) { $0?.finishOrder(result, from: settings.directory, at: now) }
            } catch {
                guard attempt < Self.maximumSaves, await context.clock.sleep(for: Self.interval) else { throw error }
            }
        }
    }
}
