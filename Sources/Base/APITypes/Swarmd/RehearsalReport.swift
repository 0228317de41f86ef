package import SwarmModel

/// The response of `/swarmd/rehearsal`. Its strings can hold users' text, which is not escaped.
package struct RehearsalReport: Sendable, Equatable, Codable {
    /// The gravest comes first.
    package enum Severity: String, Sendable, Codable, CaseIterable {
        /// A write would be refused.
        case refusal
        /// A working service or its data would suffer.
        case harm
        case warning, note
    }

    /// A newer manager may send others.
    package struct Kind: RawRepresentable, Sendable, Hashable, Codable {
        /// A refusal or a warning that the write itself would give.
        package static let write: Kind = Kind(rawValue: "write")
        /// The removal of a network, a secret or a config would be refused. The other writes do not depend on it.
        package static let prune: Kind = Kind(rawValue: "prune")
        package static let restart: Kind = Kind(rawValue: "restart")
        /// A service that serves now has a time with no serving task. Without clients, that is only a note.
        package static let outage: Kind = Kind(rawValue: "outage")
        package static let removal: Kind = Kind(rawValue: "removal")
        /// At the end, a task has no node.
        package static let pending: Kind = Kind(rawValue: "pending")
        /// At the end, a task, an update or a drain still waits for something else than room.
        package static let waiting: Kind = Kind(rawValue: "waiting")
        package static let preemption: Kind = Kind(rawValue: "preemption")
        package static let port: Kind = Kind(rawValue: "port")
        package static let host: Kind = Kind(rawValue: "host")
        package static let dataMove: Kind = Kind(rawValue: "data-move")
        package static let dataLoss: Kind = Kind(rawValue: "data-loss")
        package static let backup: Kind = Kind(rawValue: "backup")
        package static let secondWriter: Kind = Kind(rawValue: "second-writer")
        package static let quorum: Kind = Kind(rawValue: "quorum")

        package let rawValue: String

        package init(rawValue: String) { self.rawValue = rawValue }
    }

    package struct Finding: Sendable, Equatable, Codable {
        package var severity: Severity
        package var kind: Kind
        /// The names of the services that it concerns, as far as the caller may see them.
        package var services: [String]
        /// A whole statement that names its subject, in lower case and without a full stop. For a warning of the kind
        /// `write`, it is the text that the write returns.
        package var text: String
        /// Whether it is harm to data that a user has to accept. Release 0.5 does not say.
        package var needsConsent: Bool?
        /// The check that found it, which is more exact than the kind. Release 0.5 sends none of these three.
        package var code: Kind?
        /// Such as `service shop_web`.
        package var subject: String?
        /// The end of the text, if that is a remedy of its own.
        package var remedy: String?

        package init(_ severity: Severity, _ kind: Kind, services: [String] = [], _ text: String) {
            (self.severity, self.kind, self.services, self.text) = (severity, kind, services, text)
        }

        /// Whether it refuses the change as it is written, and not for a conflict with the swarm's present state.
        package var isFault: Bool { severity == .refusal && ![Kind.write, .prune].contains(code ?? kind) }

        enum CodingKeys: String, CodingKey {
            case severity = "Severity", kind = "Kind", services = "Services", text = "Text"
            case needsConsent = "NeedsConsent", code = "Code", subject = "Subject", remedy = "Remedy"
        }
    }

    /// By severity.
    package var findings: [Finding] = []
    /// Set if the rehearsal stopped at one of its limits. It says which.
    package var incomplete: String?
    /// What it had to assume, as statements like a finding's.
    package var assumptions: [String] = []

    /// What becomes of the data in each mount of the request's stack. It is empty unless the request asks for it,
    /// and nil without a stack or from release 0.5.
    package var mounts: [MountVerdict]?

    package init() {}

    package func findings(_ severity: Severity) -> [Finding] { findings.filter { $0.severity == severity } }

    /// Whether the whole change was played, and nothing was refused or harmed.
    package var isSafe: Bool { incomplete == nil && findings(.refusal).isEmpty && findings(.harm).isEmpty }

    enum CodingKeys: String, CodingKey {
        case findings = "Findings", incomplete = "Incomplete", assumptions = "Assumptions", mounts = "Mounts"
    }
}
