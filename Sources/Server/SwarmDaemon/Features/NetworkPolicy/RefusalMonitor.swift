import CoreMetrics
import LinuxNetwork
import Overlay
import SwarmCore
import SwarmModel
import Telemetry

/// Sums the packets that allow lists refuse on this node, for the metrics and for managers.
actor RefusalMonitor {
    static let call = NodeCall<AnyManager, Bool, [Refusal]>("nodes.policy.refusals", since: .security)
    /// The kernel counts by address, and an address soon has another owner.
    private static let interval: Duration = .seconds(10)
    private static let maximumLabelledPairs = 100

    private let kernel: KernelNetwork
    private let clock: any NodeClock
    private var ledger = RefusalLedger()
    private var labelledPairs: Set<[String]> = []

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
        for refusal in fresh {
            var pair = [refusal.source, refusal.isEgress == true ? "(outside)" : refusal.destination]
            if labelledPairs.count < Self.maximumLabelledPairs { labelledPairs.insert(pair) }
            // No service can have this name.
            if !labelledPairs.contains(pair) { pair = ["(other)", "(other)"] }
            Counter(
                "swarmd_policy_refused_packets_total", help: "Packets that an allow list refused on this node.",
                labels: [("source", pair[0]), ("destination", pair[1])]
            ).increment(by: Int64(clamping: refusal.packets))
        }
    }
}
