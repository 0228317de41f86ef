import ContainerdAPI
import Execution
import HostSystem
import Logging
import Ports
package import SwarmCore

/// Keeps volumes still for a backup. The containers come first: whatever needs one to run ends the hold at once.
extension ContainerdRuntimeService {
    /// The longest wait for writers that are starting or stopping.
    private static let settlingLimit: Duration = .seconds(120)

    /// Runs `body` while the volumes' writers are frozen, for at most `pause`. Without a `pause`, none may run.
    ///
    /// `volumes` has their directories by name. `body` is cancelled unless the outcome is `completed`.
    package func holdWriters(
        of volumes: [String: String], pause: Duration?, willFreeze: @Sendable (Set<String>) async -> Void,
        _ body: @escaping @Sendable () async throws(SwarmError) -> Void
    ) async throws(SwarmError) -> WriterHold.Outcome {
        var hold = WriterHold(volumes: volumes)
        let running: [String] = try await settledWriters(of: hold, willFreeze)
        if pause == nil, let id = running.first {
            throw SwarmError(
                .failedPrecondition,
                "container \(name(of: id)) still runs and can write to the volume. Stop it, or use the mode pause")
        }
        for id in running { hold.frozen[id] = try freezer(of: id) }
        let watchdog: Watchdog? =
            hold.frozen.isEmpty
            ? nil : try Freezer.watchdog(for: Array(hold.frozen.values), limit: (pause ?? .zero) + .seconds(1))
        var generator = SystemRandomNumberGenerator()
        let key: String = Identifier.random(using: &generator)
        for id in hold.frozen.keys where table[id].paused() { stepHealth(of: id, .suspended) }
        let work = Task<Void, any Error> {
            try await self.freezeWriters(key)
            try await body()
        }
        hold.work = work
        writerHolds[key] = hold
        let timer: Task<Void, any Error>? = pause.map { limit in
            Task {
                try await Task.sleep(for: limit)
                self.endHold(key, .timedOut)
            }
        }
        let result: Result<Void, any Error> = await withTaskCancellationHandler {
            await work.result
        } onCancel: {
            Task { await self.endHold(key, .cancelled) }
        }
        timer?.cancel()
        // The watchdog has thawed them if this process was stalled.
        let wasThawed: Bool = hold.frozen.contains { table[$0.key].isPaused && $0.value.isThawed }
        let error: (any Error)? = if case .failure(let error) = result { error } else { nil }
        endHold(key, wasThawed && error == nil ? .timedOut : .completed)
        let outcome: WriterHold.Outcome = writerHolds.removeValue(forKey: key)?.outcome ?? .cancelled
        if let watchdog { try await BlockingWork.run { watchdog.dismiss() } }
        if outcome == .completed, let error { throw error as? SwarmError ?? SwarmError(.unknown, "\(error)") }
        return outcome
    }

    /// Thaws the containers that are frozen although containerd has not paused them. That is left only if an earlier
    /// daemon's watchdog was killed too.
    package func thawLeftovers() async {
        func frozen() -> [String] {
            table.identifiers { $0.pid != nil }.filter { (try? freezer(of: $0))?.isThawed == false }
        }
        guard !frozen().isEmpty || !table.identifiers(where: \.isPaused).isEmpty else { return }
        let listed = try? await processes(ContainerdClient.quick)
        for id in Set(frozen() + table.identifiers(where: \.isPaused))
        where !isHeld(id) && table[id].operations == ContainerEntry.Operations() {
            let status = listed?[id]?.status ?? .unknown
            guard status == .running || status == .unknown && table[id].isRunning else { continue }
            try? freezer(of: id)?.thaw()
            if table[id].resumed() { watchHealth(of: id) }
            logger.notice("thawed a container that a backup had frozen", metadata: ["container.id": "\(id)"])
        }
    }

    /// Ends the holds on the volumes that this container writes to.
    func interruptHolds(by id: String) {
        for (key, hold) in writerHolds where hold.isWritten(by: table[id].record?.mounts ?? []) {
            endHold(key, .interrupted(by: name(of: id)))
        }
    }

    /// The same, and no other hold begins until the caller has decremented `thawedCalls`.
    func keepThawed(_ id: String) {
        table[id].operations.thawedCalls += 1
        interruptHolds(by: id)
    }

    /// Returns the running writers, at a moment when no writer is changing its state.
    private func settledWriters(
        of hold: WriterHold, _ willFreeze: @Sendable (Set<String>) async -> Void
    ) async throws(SwarmError) -> [String] {
        let deadline: ContinuousClock.Instant = .now + Self.settlingLimit
        var announced: [String] = []
        while true {
            let writers: [String] = table.identifiers { hold.isWritten(by: $0.record?.mounts ?? []) }
            let running: [String] = writers.filter { table[$0].isRunning }
            let busy: String? = writers.first { table[$0].operations != ContainerEntry.Operations() || isHeld($0) }
            if busy == nil, running == announced { return running }
            guard .now < deadline else {
                throw SwarmError(
                    .deadlineExceeded,
                    "container \(name(of: busy ?? running.first ?? "")) has been starting, stopping or paused by "
                        + "another backup for \(Self.settlingLimit.components.seconds)s. Try again")
            }
            if busy == nil {
                await willFreeze(Set(running))
                announced = running
            } else {
                try await Self.awaitTurn()
            }
        }
    }

    /// The first layout of control groups needs the request again for processes that it missed.
    private func freezeWriters(_ key: String) async throws {
        while true {
            try Task.checkCancellation()
            let waiting = (writerHolds[key]?.frozen ?? [:]).filter { table[$0.key].isPaused && !$0.value.isFrozen }
            if waiting.isEmpty { return }
            for (id, freezer) in waiting where !freezer.freeze() && runc.process(of: id) != nil {
                throw Self.noFreezer(name(of: id))
            }
            try await Task.sleep(for: .milliseconds(2))
        }
    }

    private func endHold(_ key: String, _ outcome: WriterHold.Outcome) {
        guard let hold = writerHolds[key], hold.outcome == nil else { return }
        writerHolds[key]?.outcome = outcome
        hold.work?.cancel()
        for (id, freezer) in hold.frozen {
            freezer.thaw()
            if table[id].resumed() { watchHealth(of: id) }
        }
    }

    private func isHeld(_ id: String) -> Bool {
        writerHolds.values.contains { $0.outcome == nil && $0.frozen[id] != nil }
    }
    private func name(of id: String) -> String { table[id].record?.name ?? id }

    /// Nil if the container's process is gone.
    private func freezer(of id: String) throws(SwarmError) -> Freezer? {
        let known: ContainerProcess = ContainerProcess(pid: table[id].pid ?? 0, containerID: id)
        guard let process = known.isAlive ? known : runc.process(of: id) else { return nil }
        if let freezer = ControlGroup(process: process.pid)?.freezer(of: id) { return freezer }
        guard process.isAlive else { return nil }
        throw Self.noFreezer(name(of: id))
    }

    private static func noFreezer(_ name: String) -> SwarmError {
        SwarmError(
            .failedPrecondition,
            "cannot pause container \(name): its control group has no freezer. Use the mode stop or command")
    }
}
