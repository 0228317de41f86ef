package import SwarmCore
import SwarmModel

/// One snapshot of each volume of a stack, as close to one moment as its backups allow.
package struct StackMoment: Sendable {
    /// Unless the caller names the moment, a volume goes back no further than this for the sake of another one. It
    /// allows for a daily schedule.
    private static let longestSetback: Duration = .seconds(26 * 3600)

    /// By volume.
    package private(set) var snapshots: [ResticSnapshot] = []
    package private(set) var warnings: [String] = []

    /// `all` are one swarm's, oldest first. Each volume gets its last snapshot up to `limit`. Without a limit, it gets
    /// the one nearest to the latest moment that all volumes have reached.
    package init(_ all: [ResticSnapshot], until limit: Timestamp?) throws(SwarmError) {
        // One backup copies its volumes at one moment, and uploads them one after the other.
        let starts: [String: Timestamp] = Dictionary(all.map { ($0.operation ?? $0.id, $0.time) }) { min($0, $1) }
        func time(_ snapshot: ResticSnapshot) -> Timestamp {
            starts[snapshot.operation ?? snapshot.id] ?? snapshot.time
        }
        var usable: [(name: String, own: [ResticSnapshot], latest: ResticSnapshot)] = []
        for (name, saved) in Dictionary(grouping: all, by: { $0.volume ?? "" }).sorted(by: { $0.key < $1.key }) {
            var early: [ResticSnapshot] = saved.filter { time($0).inWholeSeconds <= limit ?? $0.time }
            // A later snapshot with a date of 1970 is not from before the limit.
            if limit != nil { early.sort { $0.time < $1.time } }
            let own: [ResticSnapshot] = early.filter { !$0.isDump }
            if let latest = own.last { usable.append((name, own, latest)) }
            if early.isEmpty {
                warnings.append("volume \(name) is not restored: it has no snapshot from that time")
            } else if let dump = early.last, dump.isDump {
                let flag: String = limit == nil ? "" : "--snapshot \(dump.id.prefix(8)) "
                warnings.append(
                    "volume \(name) \(own.isEmpty ? "is not restored: it has only dumps" : "has a newer dump"). Get "
                        + "one with `swarmctl volume restore \(flag)--as NAME \(name)`, and load it with the "
                        + "database's client")
            }
        }
        guard let oldest = usable.min(by: { time($0.latest) < time($1.latest) }) else {
            throw SwarmError(.notFound, (["there is nothing to restore"] + warnings).joined(separator: "; "))
        }
        let moment: Timestamp = time(oldest.latest)
        func distance(_ snapshot: ResticSnapshot) -> Duration {
            max(time(snapshot), moment) - min(time(snapshot), moment)
        }
        for (name, own, latest) in usable {
            let chosen: ResticSnapshot =
                limit == nil ? own.reversed().min { distance($0) < distance($1) } ?? latest : latest
            snapshots.append(chosen)
            guard chosen != latest else { continue }
            let gap: String =
                "volume \(name) has a snapshot from \(latest.time.inWholeSeconds), but volume \(oldest.name) none "
                + "after \(moment.inWholeSeconds)"
            guard time(latest) - time(chosen) <= Self.longestSetback else {
                throw SwarmError(.conflict, "\(gap). Choose with --at TIME; --at 0s takes the latest of each")
            }
            warnings.append("\(gap), so an earlier one is used. --at 0s takes the latest of each")
        }
        guard let first = snapshots.map(time).min(), let last = snapshots.map(time).max(), first != last else { return }
        let spread: String = GoDuration.format(
            max(last.inWholeSeconds - first.inWholeSeconds, .seconds(1)).wholeNanoseconds)
        warnings.append("the volumes were saved by separate backups, up to \(spread) apart")
    }
}
