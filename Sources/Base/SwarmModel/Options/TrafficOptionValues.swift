package import SwarmCore

/// The value of `ready.http`: `PORT/PATH`.
package struct HTTPProbeTarget: Sendable, Equatable, LosslessStringConvertible {
    package let port: UInt16
    /// Begins with a slash, and has only visible ASCII characters.
    package let path: String

    package init?(_ text: String) {
        let number: Substring = text.prefix { $0 != "/" }
        let rest: Substring = text.dropFirst(number.count)
        guard let port = UInt16(number), port != 0, rest.utf8.count <= 2048,
            rest.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7f })
        else { return nil }
        (self.port, path) = (port, rest.isEmpty ? "/" : String(rest))
    }

    package var description: String { "\(port)\(path)" }
}

/// One step of `canary.steps`: `5%:10m` or `25%:manual`.
package struct CanaryStep: Sendable, Equatable, CustomStringConvertible {
    package static let maximumCount: Int = 20
    package static let maximumHold: Duration = .seconds(30 * 24 * 3600)

    package let share: Share
    /// Nil waits for `service promote`.
    package let hold: Duration?

    package var description: String { "\(share):\(hold.map { GoDuration.format($0.wholeNanoseconds) } ?? "manual")" }

    static func parse(_ items: [String]) throws(SwarmError) -> [CanaryStep] {
        func invalid(_ reason: String) -> SwarmError { SwarmError(.invalidArgument, reason) }
        guard items.count <= maximumCount else { throw invalid("there are more than \(maximumCount) steps") }
        var steps: [CanaryStep] = []
        for (index, item) in items.enumerated() {
            let parts: [String] = item.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
            guard parts.count == 2 else { throw invalid("step \(index + 1) is not SHARE:TIME") }
            guard let share = Share(parts[0]) else {
                throw invalid("the share of step \(index + 1) is not between 0% and 100%")
            }
            if let last = steps.last, last.share >= share {
                throw invalid("the steps are out of order: \(share) is not more than \(last.share)")
            }
            var hold: Duration?
            if parts[1] != "manual" {
                guard let time = try? GoDuration.parse(parts[1]), (0...maximumHold.wholeNanoseconds).contains(time)
                else { throw invalid("the time of step \(index + 1) is neither manual nor a duration of up to 720h") }
                hold = .nanoseconds(time)
            }
            steps.append(CanaryStep(share: share, hold: hold))
        }
        return steps
    }
}

/// The value of `lb.policy`.
package enum BalancingAlgorithm: String, Sendable, CaseIterable {
    case roundRobin = "round-robin"
    case sourceHash = "source-hash"
    case preferLocal = "prefer-local"
}

/// The value of `do`, which the leader carries out and does not store.
package enum ServiceAction: String, Sendable, CaseIterable {
    case promote
    case promoteAll = "promote-all"
    case retry
    case skipRelease = "skip-release"
}
