import ContainerdRuntime
import HostSystem
import Reports
import SwarmModel

/// Keeps the containers' OOM scores current, and reports the pressure.
actor MemoryWatch {
    /// The pressure lasts this long after the last low reading, since a leak is killed and starts again.
    private static let holdTime: Duration = .seconds(30)
    private static let reportInterval: Duration = .seconds(120)
    /// Programs change their scores at any time. The interval grows with the work, to keep an idle node's cost low.
    private static let rankInterval: (least: Duration, perProcess: Duration) = (.seconds(5), .milliseconds(100))
    /// The node is stalled if it has waited for memory for most of this time.
    private static let stallWindow: Duration = .seconds(2)

    private let memory: NodeMemory
    private let parent: ResourceGroup
    private let containers: ContainerMemory
    private let evicts: Bool
    private let report: @Sendable (String?) async -> Void
    private var ranked: (due: ContinuousClock.Instant, available: Int64)?
    private var stall: (time: ContinuousClock.Instant, total: Duration, scanned: Int64)?
    private var lowAt: ContinuousClock.Instant = .now
    private var reported: (time: ContinuousClock.Instant, summary: String)?

    init(
        _ context: NodeContext, _ runtime: ContainerdRuntimeService, evicts: Bool,
        report: @escaping @Sendable (String?) async -> Void
    ) {
        let path: String = context.configuration.cgroupParent
        (memory, parent, containers) = (NodeMemory(cgroupParent: path), ResourceGroup(path), ContainerMemory(runtime))
        (self.evicts, self.report) = (evicts, report)
    }

    func run() async {
        var (hasLimitedProcesses, previous): (Bool, Int64) = (false, 0)
        while !Task.isCancelled {
            var pause: Duration = .seconds(2)
            if !hasLimitedProcesses { hasLimitedProcesses = ProcessLimits.limit(parent) }
            if let reading = memory.read() {
                await rank(reading)
                if evicts { await endStall(reading) }
                await describe(reading)
                if reading.available < 2 << 30 {
                    pause = .milliseconds(previous - reading.available > reading.total / 200 ? 200 : 1000)
                }
                previous = reading.available
            }
            if pause < .seconds(2) { try? await Task.sleep(for: pause) } else { await Ticks.next(every: pause) }
        }
    }

    func findings() async -> [Finding] {
        var findings: [Finding] = []
        if let reported {
            let largest: [String] = await containers.usage().prefix(3).map { "\($0.name) \(FreeSpace.text($0.bytes))" }
            let names: String = largest.isEmpty ? "" : ". The largest now: " + largest.joined(separator: ", ")
            findings.append(
                .note(.kernel, "memory pressure: " + reported.summary + names, remedy: NodePressure.memory.remedy))
        }
        for name in await containers.atProcessLimit() {
            findings.append(
                .note(
                    .cgroups, "\(name) was refused a process: its default limit is \(ProcessLimits.standard ?? 0)",
                    remedy: "if it needs more, set --limit-pids for a service, or --pids-limit for a container"))
        }
        return findings
    }

    private func rank(_ reading: NodeMemory.Reading) async {
        if let ranked, .now < ranked.due, abs(ranked.available - reading.available) <= reading.total / 32 { return }
        let processes: Int = await containers.rank(reading)
        ranked = (.now + max(Self.rankInterval.least, Self.rankInterval.perProcess * processes), reading.available)
    }

    private func endStall(_ reading: NodeMemory.Reading) async {
        guard reading.mayStall, let total = NodeMemory.stalledTime else { return stall = nil }
        if let stall, .now - stall.time < Self.stallWindow { return }
        // Reading that file is costly, and a small server may be this full all day.
        let scanned: Int64 = stall.flatMap { $0.total == total ? $0.scanned : nil } ?? NodeMemory.scannedPages
        guard let start = exchange(&stall, with: (.now, total, scanned)), scanned > start.scanned,
            (total - start.total) / (.now - start.time) > (reading.available < reading.lowMark ? 0.6 : 0.9)
        else { return }
        await containers.rank(reading)
        await containers.killNextVictims(freeing: reading.lowMark)
        // The survivors need a moment to read their code again, and the victims to give their memory back.
        try? await Task.sleep(for: .seconds(1))
        stall = nil
    }

    private func describe(_ reading: NodeMemory.Reading) async {
        guard reading.available < reading.lowMark else {
            guard reported != nil, .now - lowAt >= Self.holdTime else { return }
            reported = nil
            return await report(nil)
        }
        lowAt = .now
        guard reported.map({ .now - $0.time >= Self.reportInterval }) != false else { return }
        let used: Int64 = await containers.usage().map(\.bytes).reduce(0, +)
        let summary: String =
            "the available memory fell to \(FreeSpace.text(reading.available)) of \(FreeSpace.text(reading.total)); "
            + "containers used \(FreeSpace.text(used)), and the system and builds the rest"
        reported = (.now, summary)
        await report(summary)
    }
}
