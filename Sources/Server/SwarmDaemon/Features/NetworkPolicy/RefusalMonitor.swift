import LinuxNetwork
import Overlay
import SwarmCore
import SwarmModel

/// Sums the packets that allow lists refuse on this node, for the metrics and for managers.
actor RefusalMonitor {
    static let call = NodeCall<AnyManager, Bool, [Refusal]>("nodes.policy.refusals")
    /// The kernel counts by address, and an address soon has another owner.
    private static let interval: Duration = .seconds(10)

    private let kernel: KernelNetwork
    private let clock: any NodeClock
    private var ledger = RefusalLedger()
    private var counters = RefusalCounters()

    init(_ kernel: KernelNetwork, _ clock: any NodeClock) { (self.kernel, self.clock) = (kernel, clock) }

    /// Returns when the task is cancelled.
    func run() async {
        while await clock.tick(every: Self.interval) { await collect() }
    }

    func refusals() async -> [Refusal] {
        await collect()
        return ledger.refusals
    }

    private func collect() async {
        var fresh = await kernel.collectRefusals()
        let time = clock.timestamp()
        for index in fresh.indices { fresh[index].lastSeen = time }
        ledger.add(fresh)
        let now = clock.now()
        counters.removeIdle(at: now)
        for refusal in fresh {
            let destination = refusal.isEgress == true ? "(outside)" : refusal.destination
            counters.add(Int64(clamping: refusal.packets), from: refusal.source, to: destination, at: now)
        }
    }
}
