import SwarmCore
import SwarmModel

/// Tells a busy manager from a lost one, by probing its host while it is silent.
///
/// A new leader has to open a session with every node, so an election makes an overload worse. A late manager
/// keeps its allowance unless its host refuses connections, because the daemon has exited, or does not answer.
struct ManagerWatch: Sendable {
    private struct Entry: Sendable {
        var heardAt: Instant
        var probeAt: Instant
        var unansweredProbes: Int = 0
    }

    private let electionTimeout: Duration
    private var entries: [ObjectID: Entry] = [:]

    init(electionTimeout: Duration) { self.electionTimeout = electionTimeout }

    mutating func heard(_ manager: ObjectID, at now: Instant) {
        entries[manager] = Entry(heardAt: now, probeAt: now + electionTimeout / 3)
    }

    /// The managers whose hosts are to be probed now.
    mutating func takeDue(at now: Instant) -> [ObjectID] {
        var due: [ObjectID] = []
        for (manager, entry) in entries where entry.probeAt <= now {
            entries[manager]?.probeAt = now + NodeMachine.hostAskInterval / 2 + (now - entry.heardAt) / 8
            if now - entry.heardAt > Overload.maximumAllowance { entries[manager] = nil } else { due.append(manager) }
        }
        return due.sorted()
    }

    /// Returns whether the manager has lost its allowance. One probe may have been lost on its way.
    mutating func receive(_ answer: HostAnswer, from manager: ObjectID) -> Bool {
        guard let count = entries[manager]?.unansweredProbes else { return false }
        entries[manager]?.unansweredProbes = answer == .silent ? count + 1 : 0
        guard answer == .refused || answer == .silent && count > 0 else { return false }
        entries[manager] = nil
        return true
    }
}
