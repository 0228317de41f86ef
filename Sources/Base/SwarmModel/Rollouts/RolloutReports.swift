package import SwarmCore

/// One entry of `GET /swarmd/services/{id}/history`.
package struct ServiceRevision: Sendable, Equatable, Codable {
    package var number: Int
    /// Nil if an earlier release made the revision.
    package var createdAt: Timestamp?
    /// The authenticated caller; nil if swarmd itself or an earlier release made the revision.
    package var author: String?
    package var isCurrent: Bool = false
    /// The revision that this one restored.
    package var rollbackTo: Int?
    /// `updating`, `completed`, `paused`, `superseded` or `rolled back`.
    package var outcome: String = "completed"
    package var message: String?
    /// The paths of the fields that differ from the revision before; nil if that one is not kept.
    package var changedFields: [String]?
    /// With the service's present number of replicas.
    package var spec: ServiceSpec

    package init(number: Int, spec: ServiceSpec) { (self.number, self.spec) = (number, spec) }

    enum CodingKeys: String, CodingKey {
        case number = "Revision"
        case createdAt = "CreatedAt"
        case author = "Author"
        case isCurrent = "Current"
        case rollbackTo = "RollbackTo"
        case outcome = "Outcome"
        case message = "Message"
        case changedFields = "ChangedFields"
        case spec = "Spec"
    }
}

/// The answer of `GET /swarmd/services/{id}/rollout`.
package struct RolloutReport: Sendable, Equatable, Codable {
    package var canary: CanaryReport?
    /// Nil without `fault.*` labels.
    package var faultsEndAt: Timestamp?
    /// By the clock of the manager that answers.
    package var faultsHaveEnded: Bool?

    package init() {}

    enum CodingKeys: String, CodingKey {
        case canary = "Canary"
        case faultsEndAt = "FaultsEndAt"
        case faultsHaveEnded = "FaultsEnded"
    }
}

/// A running canary, as clients see it.
package struct CanaryReport: Sendable, Equatable, Codable {
    /// `starting`, `holding`, `waiting for promotion` or `promoted`.
    package var state: String
    /// Counts from 1.
    package var step: Int
    package var steps: [String]
    /// The share of new connections that the balancers are to give the new version.
    package var share: Share
    /// When a timed step ends.
    package var stepEndsAt: Timestamp?
    /// The tasks of each version that take traffic.
    package var canaryTasks: Int = 0
    package var stableTasks: Int = 0
    /// New connections at the present share, added up over the nodes that answered.
    package var canaryConnections: UInt64 = 0
    package var stableConnections: UInt64 = 0
    /// Nil if no connection was measured.
    package var measuredShare: Share?
    /// The host names of the nodes whose counts are missing.
    package var unansweredNodes: [String] = []

    package init(state: String, step: Int, steps: [String], share: Share) {
        (self.state, self.step, self.steps, self.share) = (state, step, steps, share)
    }

    enum CodingKeys: String, CodingKey {
        case state = "State"
        case step = "Step"
        case steps = "Steps"
        case share = "Share"
        case stepEndsAt = "StepEndsAt"
        case canaryTasks = "CanaryTasks"
        case stableTasks = "StableTasks"
        case canaryConnections = "CanaryConnections"
        case stableConnections = "StableConnections"
        case measuredShare = "MeasuredShare"
        case unansweredNodes = "UnansweredNodes"
    }
}
