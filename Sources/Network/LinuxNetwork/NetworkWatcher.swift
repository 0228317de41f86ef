import HostSystem

/// Repairs a node's networking as soon as another program changes it.
package enum NetworkWatcher {
    /// A firewall reload comes as a burst of changes, which one repair should cover.
    private static let settleTime: Duration = .milliseconds(20)
    /// Between two repairs. The longer pause follows one that failed, whose own attempts cause notifications.
    private static let (pause, pauseAfterFailure): (Duration, Duration) = (.milliseconds(100), .seconds(1))
    /// For the few settings that the kernel sends no notification for.
    private static let pollInterval: Duration = .seconds(1)

    /// Returns when the task is cancelled or the network is shut down.
    package static func run(_ network: isolated KernelNetwork) async {
        let poller: EventPoller = EventPoller()
        var nextPoll = ContinuousClock.now
        while !Task.isCancelled, case let sockets = network.eventSockets, !sockets.isEmpty {
            let wait: Double = max(0, (nextPoll - .now) / .milliseconds(1))
            let ready: [EventSocket] = await poller.wait(for: sockets, milliseconds: Int32(wait) + 1)
            if network.readEvents(ready) {
                try? await Task.sleep(for: settleTime)
                network.readEvents(network.eventSockets)
                let hasFailed: Bool = network.repairDamage(isThorough: false).hasFailed
                try? await Task.sleep(for: hasFailed ? pauseAfterFailure : pause)
            } else if !ready.isEmpty {
                // Our own changes: let their notifications accumulate instead of waking up for each.
                try? await Task.sleep(for: pause)
            }
            if ContinuousClock.now >= nextPoll {
                nextPoll = .now + Ticks.delay(every: pollInterval)
                network.repairSettings()
                network.reportFirewallChange()
            }
        }
    }
}
