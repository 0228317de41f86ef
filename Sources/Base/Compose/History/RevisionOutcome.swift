/// How the deployment of a stack's revision has ended, as far as somebody saw it.
package enum RevisionOutcome: Sendable, Equatable {
    case converged
    /// The reason quotes no task's output, because viewers can read a revision's labels.
    case failed(String)
    /// It has failed for a cause that its services do not show, so only another deployment can change that.
    case incomplete(String)
    /// Only of the newest revision, and never stored.
    case inProgress
    case unknown

    /// On a revision: its outcome. The revisions of earlier releases lack it.
    package static let label: String = "com.swarmd.stack.outcome"
    /// On a revision: the outcome of the one before it, at the moment when it was replaced.
    package static let predecessorLabel: String = "com.swarmd.stack.previous-outcome"

    private static let failurePrefix: String = "failed: "
    private static let incompletePrefix: String = "incomplete: "

    package init(labelValue: String?) {
        if let labelValue, labelValue.hasPrefix(Self.failurePrefix) {
            self = .failed(String(labelValue.dropFirst(Self.failurePrefix.count)))
        } else if let labelValue, labelValue.hasPrefix(Self.incompletePrefix) {
            self = .incomplete(String(labelValue.dropFirst(Self.incompletePrefix.count)))
        } else {
            self = labelValue == "converged" ? .converged : .unknown
        }
    }

    package var labelValue: String {
        if case .incomplete(let reason) = self { return Self.incompletePrefix + reason }
        return reason.map { Self.failurePrefix + $0 } ?? (isEnd ? name : Self.unknown.name)
    }

    package var name: String {
        switch self {
        case .converged: "converged"
        case .failed, .incomplete: "failed"
        case .inProgress: "in progress"
        case .unknown: "unknown"
        }
    }

    /// Nil unless it has failed.
    package var reason: String? {
        switch self {
        case .failed(let reason), .incomplete(let reason): reason
        case .converged, .inProgress, .unknown: nil
        }
    }

    /// Whether a later look at the services can change it.
    var isOpen: Bool { if case .incomplete = self { false } else { self != .converged } }

    package var isEnd: Bool { self == .converged || reason != nil }

    /// A revision that has converged once stays so. One that has failed can still converge, as when its image appears.
    package func followed(by later: RevisionOutcome) -> RevisionOutcome {
        later == .converged || !isEnd ? later : self
    }
}
