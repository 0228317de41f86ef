import Execution
import HostSystem
package import Ports
package import SwarmCore

/// What the kernel knows of running containers, and stopping them in their tracks.
extension ContainerdRuntimeService {
    private func hostProcess(of containerID: String) throws(SwarmError) -> Int {
        _ = try table.record(of: containerID)
        guard let pid = table[containerID].pid else {
            throw .notRunning(containerID)
        }
        return pid
    }

    package func processes(_ containerID: String) async throws(SwarmError) -> [ProcessInfo] {
        let pid = try hostProcess(of: containerID)
        return (ControlGroup(process: pid)?.processes() ?? []).compactMap { ProcessTable.describe($0) }
    }

    /// It exists until the container's task is deleted.
    func controlGroup(of record: ContainerRecord) -> ResourceGroup {
        let parent = SpecificationBuilder.groupParent(
            asked: record.standalone?.host?.controlGroupParent, default: configuration.cgroupParent)
        return ResourceGroup("\(parent)/\(record.id)")
    }

    package func statistics(_ containerID: String) async throws(SwarmError) -> ContainerStatistics {
        _ = try table.record(of: containerID)
        var statistics = ContainerStatistics(readAt: Self.wallTime())
        // Docker answers for a stopped container with zeros.
        guard let pid = table[containerID].pid, let group = ControlGroup(process: pid) else {
            return statistics
        }
        group.fill(&statistics)
        statistics.memoryLimitBytes = min(statistics.memoryLimitBytes, MachineClock.memoryBytes)
        let machine = MachineClock.processors()
        (statistics.machineNanoseconds, statistics.processors) = (machine.nanoseconds, machine.count)
        statistics.interfaces = NetworkCounters.read(process: pid)
        return statistics
    }

    package func pause(_ containerID: String) async throws(SwarmError) {
        try await toTheEnd { () throws(SwarmError) in try await self.freeze(containerID) }
    }

    package func unpause(_ containerID: String) async throws(SwarmError) {
        try await toTheEnd { () throws(SwarmError) in try await self.thaw(containerID) }
    }

    /// Does not stop in the middle when the client that asked for it leaves: containerd goes on with what it was told,
    /// and who does not know that a container is frozen starts a process in it, which holds the shim for ever.
    func toTheEnd<Value: Sendable>(
        _ work: @escaping @Sendable () async throws(SwarmError) -> Value
    ) async throws(SwarmError) -> Value {
        let task = Task { () -> Result<Value, SwarmError> in
            do throws(SwarmError) { return .success(try await work()) } catch { return .failure(error) }
        }
        return try await task.value.get()
    }

    private func freeze(_ containerID: String) async throws(SwarmError) {
        _ = try hostProcess(of: containerID)
        guard !table[containerID].isPaused, !table[containerID].operations.isPausing else {
            throw SwarmError(.conflict, "Container \(containerID) is already paused")
        }
        table[containerID].operations.isPausing = true
        defer { table[containerID].operations.isPausing = false }
        // A process that is started in a frozen group holds the shim, and the thaw would wait for it in vain.
        while table[containerID].operations.execStarts > 0 { try await Self.awaitTurn() }
        guard table[containerID].isRunning else { throw .notRunning(containerID) }
        try await containerd("Tasks.Pause") { try await client.pause(containerID) }
        // Unless it ended meanwhile.
        if table[containerID].paused() { stepHealth(of: containerID, .suspended) }
    }

    private func thaw(_ containerID: String) async throws(SwarmError) {
        _ = try table.record(of: containerID)
        guard table[containerID].isPaused else {
            throw SwarmError(.conflict, "Container \(containerID) is not paused")
        }
        keepThawed(containerID)
        defer { table[containerID].operations.thawedCalls -= 1 }
        // A backup had frozen it, of which containerd knows nothing.
        guard table[containerID].isPaused else { return }
        try await containerd("Tasks.Resume") { try await client.resume(containerID) }
        // A signal that waited for this may have ended it before containerd answered.
        if table[containerID].resumed() { watchHealth(of: containerID) }
    }

    package func wait(
        _ containerID: String, for condition: WaitCondition
    ) async throws(SwarmError) -> Int {
        // In the middle of a start it only seems to be at rest.
        while condition == .notRunning, table[containerID].isStarting { try await Self.awaitTurn() }
        let record = try table.record(of: containerID)
        if condition == .notRunning && table[containerID].pid == nil { return record.exitCode ?? 0 }
        let (codes, continuation) = AsyncStream.makeStream(of: Int.self)
        waiterCount += 1
        let key = waiterCount
        // One that never runs has no other end than its removal.
        table[containerID].waiters[key] = .init(endsAtExit: condition != .removed, continuation: continuation)
        defer { table[containerID].waiters[key] = nil }
        // Ends early with the client that waits: a container may live for ever.
        for await code in codes { return code }
        throw SwarmError(.unavailable, "the wait for container \(containerID) was interrupted: swarmd is stopping")
    }
}
