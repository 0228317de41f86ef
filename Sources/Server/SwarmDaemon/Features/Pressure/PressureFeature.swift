import ContainerdRuntime
import HostSystem
import Reports
import SwarmCore
import SwarmModel

private struct PressureSettings: FeatureSettings {
    var evicts: Bool = true
}

extension DaemonConfiguration {
    fileprivate var pressure: PressureSettings {
        get { features[] }
        set { features[] = newValue }
    }
}

/// Watches the node's disk and memory, and tells the managers when either runs low.
@NodeLoop
final class PressureFeature: DaemonFeature {
    nonisolated static var settings: [DaemonSetting] {
        [
            DaemonSetting(
                "eviction", .value("BOOL"),
                "Kill a container that fills the disk, or stalls the node for lack of memory",
                default: "true"
            ) { $0.pressure.evicts = try $1.bool() }
        ]
    }

    private let node: NodeParts
    /// Nil on a node without a real runtime.
    private var watches: (disk: DiskWatch, memory: MemoryWatch)?

    init(_ node: NodeParts) { self.node = node }

    func start(on host: DaemonHost) async {
        let evicts: Bool = node.context.configuration.pressure.evicts
        watches = (
            await DiskWatch(node.context, host.runtime, evicts: evicts) { await self.report(.disk, $0) },
            MemoryWatch(node.context, host.runtime, evicts: evicts) { await self.report(.memory, $0) }
        )
    }

    func run(_ api: NodeAPI) async {
        guard let (disk, memory) = watches else { return }
        await withDiscardingTaskGroup { group in
            group.addTask { await disk.run() }
            group.addTask { await memory.run() }
        }
    }

    func diagnose(_ state: inout DaemonState, _ api: NodeAPI) async -> [Finding] {
        guard let watches else { return [] }
        return await watches.disk.findings + watches.memory.findings()
    }

    private func report(_ kind: NodePressure, _ text: String?) {
        node.announcer.pressures[kind] = text
        node.announcer.announce()
    }
}
