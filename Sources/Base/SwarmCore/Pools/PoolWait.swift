/// Why a claim has no place in a ``SharedPool``. Its texts name no owner but the claim's own.
package struct PoolWait: Sendable, Equatable, CustomStringConvertible {
    package enum Cause: Sendable { case ownShare, wholePool }

    package let limits: PoolLimits
    package let owner: PoolOwner
    package let cause: Cause
    /// Among the owner's waiting claims, from 1.
    package let position: Int

    /// For a caller that waits.
    package var description: String {
        "waiting for its turn: \(shortage)" + (position > 1 ? " (number \(position) in line)" : "")
    }

    /// For a caller that cannot wait, or whose queue is full.
    package var refusal: SwarmError {
        let waiting: String = position > 1 ? ", and \(position - 1) more are waiting" : ""
        return SwarmError(.resourceExhausted, "\(shortage)\(waiting). Try again when some have ended")
    }

    /// For a caller that has reached the deadline for waiting.
    package var timeout: SwarmError {
        let limit: String = GoDuration.format(limits.wait.wholeNanoseconds)
        return SwarmError(.resourceExhausted, "\(shortage), still after \(limit). Try again when some have ended")
    }

    private var shortage: String {
        switch cause {
        case .ownShare:
            "\(limits.name) are limited to \(limits.text(limits.share(of: owner))) at a time for \(owner.name)"
        case .wholePool:
            "\(limits.name) are limited to \(limits.text(limits.places - (owner == .admin ? 0 : limits.reserved))) "
                + "at a time for all stacks together"
        }
    }
}
